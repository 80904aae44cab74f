#pragma once
// The traffic of each topic on this node, added up from the counters of its replicas. Owned by the monitor, on the
// first shard.
//
// A plain sum would drop when a replica moves away or is reopened. Prometheus takes a drop for a restart, and shows the
// whole remaining sum as new traffic.

#include <map>
#include <memory>

#include <moldau/base/ids.h>
#include <moldau/replication/partition.h>

namespace moldau::monitor {

class TrafficTotals {
 public:
    using Traffic = replication::PartitionTraffic;

    /// Adds the growth of a replica's counters since its last update. Ignores older values, which a slow scrape has.
    /// `replica` only identifies the object that counts.
    void update(const TopicId& topic, const std::weak_ptr<const void>& replica, const Traffic& counters);

    /// Forgets destroyed replicas. The total of a topic returns to zero with its last replica.
    void forget_destroyed();

    Traffic of_topic(const TopicId& topic) const;
    /// Never decreases.
    const Traffic& of_all_topics() const { return all_; }

 private:
    struct Topic {
        Traffic total;
        std::map<std::weak_ptr<const void>, Traffic, std::owner_less<>> replicas;
    };

    std::map<TopicId, Topic> topics_;
    Traffic all_;
};

}  // namespace moldau::monitor
