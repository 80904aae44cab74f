#pragma once
// Reads mirrored topics and their sources, and compares the records. It works in steps, each for one request of a
// command. Owned by the Synchronizer; on the first shard.

#include <deque>
#include <map>
#include <string>
#include <vector>

#include <moldau/client/records_reader.h>

#include "core/record_comparison.h"
#include "sync/round.h"

namespace moldau::mirror {

class RecordCheck {
 public:
    RecordCheck(SessionPtr source, SessionPtr local);

    /// Fails unless both clusters have the topics, as a source and its mirrored topic.
    runtime::Task<Outcome<>> begin(std::shared_ptr<const metadata::Image> image, std::string source_cluster_id,
                                   std::vector<std::string> topics);
    /// Goes on until about `deadline`. May be called again after a failure.
    runtime::Task<Outcome<>> work(runtime::TimePoint deadline);

    bool has_ended() const { return queue_.empty(); }
    std::int64_t compared_offsets() const { return compared_offsets_; }
    /// Returns the differences, and notes the results in `verdicts`. Requires: has_ended().
    std::vector<client::RoundProblem> conclude(RecordVerdicts& verdicts) const;

    runtime::TimePoint used_at() const { return used_at_; }

 private:
    struct Job {
        client::TopicPartition name;
        RecordComparison comparison;
        NodeId replica = no_node;  ///< here; no_node: the leader
    };

    /// For a topic that was compacted for a while. Its replicas may differ, because each compacts by itself.
    void queue_each_replica(const client::TopicPartition& name, Offset start, const metadata::Partition& partition);
    runtime::Task<Outcome<>> work_on_queue(runtime::TimePoint deadline);
    runtime::Task<Outcome<>> read_page(Job& job, RecordComparison::Side side);
    /// Returns the offsets from which on both clusters have the records.
    runtime::Task<Outcome<client::PartitionOffsets>> ask_common_starts(std::vector<client::TopicPartition> partitions);

    const SessionPtr source_;
    const SessionPtr local_;
    const Timestamp begun_at_;
    runtime::TimePoint used_at_;
    client::RecordsReader reader_;
    std::deque<Job> queue_;
    std::map<std::string, TopicId> topics_;
    std::map<std::string, client::RoundProblem> differences_;  ///< the first of each topic
    std::int64_t compared_offsets_ = 0;
};

}  // namespace moldau::mirror
