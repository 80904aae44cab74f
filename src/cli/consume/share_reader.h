#pragma once
// Reads a topic as a member of a share group: acquires records from one leader after the other, prints them, and
// accepts them once the output's reader has taken them. Owned by the consume command; on its shard.

#include <map>
#include <set>
#include <string>

#include <moldau/client/coordinators.h>
#include <moldau/protocol/messages/share_acknowledge.h>
#include <moldau/protocol/messages/share_fetch.h>

#include "consume/printer.h"
#include "plans.h"

namespace moldau::cli {

class ShareReader {
 public:
    /// All outlive it.
    ShareReader(Session& session, const Consume& asked, Printer& printer, Outage::Notify notify);
    ShareReader(const ShareReader&) = delete;
    ShareReader& operator=(const ShareReader&) = delete;
    ~ShareReader() { shard_.timers().cancel(stop_timer_); }

    /// Reads until it is stopped or enough is printed. Then releases its other records and leaves the group.
    runtime::Task<Outcome<>> run();
    void stop();

 private:
    /// The share session at one leader.
    struct Leader {
        std::int32_t epoch = 0;  ///< of the next request; 0 opens the session
        std::set<std::int32_t> partitions{};
    };

    runtime::Task<Outcome<>> read();
    runtime::Task<Outcome<>> heartbeat();
    /// Groups the assigned partitions by leader. A session whose partitions change is opened again.
    runtime::Task<Outcome<>> find_leaders();
    /// Returns whether records came.
    runtime::Task<Outcome<bool>> fetch(NodeId node, Leader& leader, std::int32_t max_wait_ms);
    runtime::Task<Outcome<>> acknowledge(NodeId node, Leader& leader, protocol::ShareAcknowledgeRequest request);
    runtime::Task<void> leave();
    bool is_over() const { return is_stopping_ || printer_.is_full(); }

    Session& session_;
    runtime::Shard& shard_;
    const Consume& asked_;
    Printer& printer_;
    Outage::Notify notify_;
    Coordinators coordinators_;
    const std::string member_id_;
    std::int32_t member_epoch_ = 0;
    runtime::TimePoint next_heartbeat_ = runtime::TimePoint::min();
    TopicId topic_id_;
    std::set<std::int32_t> assigned_;
    std::map<NodeId, Leader> leaders_;
    /// The records that a fetch asks for. It grows only while the output is read quickly, because the locks of a
    /// slow reader's records would expire in the pipe.
    std::int32_t window_ = 1;
    bool needs_leaders_ = false;
    bool is_stopping_ = false;
    runtime::Signal stopping_;
    runtime::TimerQueue::Id stop_timer_;
};

}  // namespace moldau::cli
