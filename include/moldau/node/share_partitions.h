#pragma once
// The share partitions of the partitions that one shard leads. Each is loaded by its first fetch, and dropped when its
// leader epoch ends or it is not used. Owned by Shares, one for each shard.

#include <map>
#include <memory>

#include <moldau/node/view.h>
#include <moldau/share/share_partition.h>

namespace moldau::node {

class SharePartitions {
 public:
    struct Ports {
        runtime::Shard& shard;
        runtime::Disk& disk;
        const View& view;  ///< of this shard
        share::StateStore& store;
        share::DeadLetterSink& dead_letters;
        const share::BrokerShareSettings& settings;
    };
    struct Found {
        std::shared_ptr<share::SharePartition> partition;
        protocol::ErrorCode error = protocol::ErrorCode::none;  ///< set if there is none
    };

    SharePartitions(NodeId self, const Ports& ports);

    /// Returns the share partition, and begins to load it if necessary. `is_new`: a session has just added it.
    /// The leader is not notified when a group's offsets are reset or deleted. Both need an empty group, so that the
    /// next fetch is such a new one; it loads the state again unless that would lose locks or changes.
    Found open(const share::ShareKey& key, bool is_new);
    /// Returns the share partition if it exists. As in Apache Kafka the error is UNKNOWN_TOPIC_OR_PARTITION otherwise.
    Found find(const share::ShareKey& key);

    /// The view has changed.
    void on_view(bool have_settings_changed);
    /// Drops all of them for good.
    void stop();
    /// Completes when their tasks have ended. Requires: stop().
    runtime::Task<bool> finish() { return tools_.tasks.close(); }

    const share::DeliveryCounters& counters() const { return tools_.counters; }

    /// Part of Node::check_invariants().
    void check_invariants() const;

 private:
    struct Leadership {
        std::shared_ptr<replication::Partition> partition;  ///< null unless it is led on this shard
        LeaderEpoch epoch = no_leader_epoch;
    };
    Leadership leadership_of(const share::ShareKey& key) const;

    const NodeId self_;
    const View& view_;
    const share::BrokerShareSettings& settings_;
    share::ShareTools tools_;
    std::map<share::ShareKey, std::shared_ptr<share::SharePartition>> table_;
    bool is_stopped_ = false;
};

}  // namespace moldau::node
