#pragma once
// Asks the followers where their local records begin, for a leader that ends the tiering. A broker reports all its
// replicas at once, so the partitions share the requests. Owned by RemoteStorage; on the first shard.

#include <map>
#include <memory>

#include <moldau/node/node.h>
#include <moldau/tiering/catalogue.h>

namespace moldau::remote {

class ReplicaSurvey {
 public:
    using LocalStarts = std::map<NodeId, Offset>;

    ReplicaSurvey(runtime::Shard& shard, node::Node& node)
        : shard_(shard), node_(node), links_(node.links(shard).another()) {}

    /// Returns local starts that no release will raise, from after the call. Leaves out this broker, and those that
    /// cannot be asked because they are Apache Kafka or have no store. An error names the replica that is unknown.
    runtime::Task<Result<LocalStarts>> ask_followers(tiering::PartitionKey key);
    runtime::Task<void> close();

 private:
    using Report = std::map<storage::TopicPartition, Offset>;
    struct Peer {
        std::uint64_t begun = 0;  ///< requests; one at a time
        std::uint64_t ended = 0;
        runtime::TimePoint next_at = runtime::TimePoint::min();
        Result<Report> report{};  ///< of the last one that has ended
    };

    runtime::Task<Result<Offset>> ask_replica(NodeId broker, storage::TopicPartition name);
    runtime::Task<Result<Report>> ask_broker(NodeId broker);

    runtime::Shard& shard_;
    node::Node& node_;
    std::unique_ptr<node::BrokerLinks> links_;  ///< its own, so that it can close them
    std::map<NodeId, Peer> peers_;
    bool is_closed_ = false;
    runtime::Signal changed_{shard_};
    runtime::Gate tasks_{shard_};
};

}  // namespace moldau::remote
