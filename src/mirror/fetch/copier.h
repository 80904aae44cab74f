#pragma once
// Copies the partitions of one mirror that one shard leads: finds their leaders at the source, and lends them to a Link
// for each. A link gives a partition back after any failure. Owned by the mirrors; on that shard.

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "fetch/copy.h"
#include "source.h"

namespace moldau::mirror {

class Link;

class Copier : public std::enable_shared_from_this<Copier> {
 public:
    /// A partition that the view wants copied.
    struct Wanted {
        std::shared_ptr<replication::Partition> partition;
        LeaderEpoch epoch;
        metadata::MirrorTopic topic;
        CopyGuards guards;
    };

    /// `tasks` keeps what the copier spawns.
    Copier(std::string name, node::Node& node, Sessions& sessions, runtime::Transport& local, runtime::Gate& tasks,
           std::shared_ptr<MirrorTraffic> traffic);

    /// Makes these the partitions to copy.
    void update(const metadata::MirrorSettings& settings, std::map<client::TopicPartition, Wanted> wanted);
    /// Lets its tasks end soon.
    void close();
    /// Null if it does not copy that partition.
    Copy* find(const client::TopicPartition& name) const;

    // For links.

    const std::string& name() const { return name_; }
    runtime::Shard& shard() const { return sessions_.shard(); }
    runtime::Disk& disk() const { return sessions_.disk(); }
    MirrorTraffic& traffic() const { return *traffic_; }
    const metadata::MirrorSettings& settings() const { return settings_; }
    /// Without `broker`, any broker of the source.
    runtime::Task<Outcome<SessionPtr>> connect(std::optional<runtime::Endpoint> broker);
    SessionPtr connect_locally() { return sessions_.local(local_); }
    /// Takes a copy back, and lends it again after a pause.
    void give_back(const CopyPtr& copy, MirrorPhase phase, std::string problem);
    /// Takes a copy back, and lends it again once its log ends at `end`.
    void truncate(const CopyPtr& copy, Offset end, std::string reason);

 private:
    using LinkKey = std::pair<runtime::Endpoint, std::int32_t>;

    runtime::Task<void> run(std::shared_ptr<Copier> self, runtime::Gate::Hold hold);
    runtime::Task<void> route(std::vector<CopyPtr> due);
    runtime::Task<Outcome<>> refresh(std::vector<std::string> topics);
    void lend(const CopyPtr& copy);
    runtime::Task<void> run_truncations(std::shared_ptr<Copier> self, runtime::Gate::Hold hold);
    void log_problem(const Copy& copy);
    void close_links();

    const std::string name_;
    node::Node& node_;
    Sessions& sessions_;
    runtime::Transport& local_;
    runtime::Gate& tasks_;
    const std::shared_ptr<MirrorTraffic> traffic_;
    metadata::MirrorSettings settings_;
    SessionPtr source_;  ///< for metadata
    std::map<client::TopicPartition, CopyPtr> copies_;
    std::map<LinkKey, std::weak_ptr<Link>> links_;
    std::vector<std::pair<CopyPtr, node::MirrorTruncation>> truncations_;
    std::map<std::string, runtime::TimePoint> logged_at_;  ///< by problem
    bool is_running_ = false;
    bool is_truncating_ = false;
    bool is_closed_ = false;
    runtime::Signal changed_;
};

}  // namespace moldau::mirror
