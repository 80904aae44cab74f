#pragma once
// Creates, writes and reads `__remote_log_metadata`. Partitions that this broker leads are used directly, because a
// node may not reach its own advertised address. Owned by the feed; on the first shard.

#include <map>
#include <memory>
#include <vector>

#include <moldau/node/node.h>

namespace moldau::remote {

/// Calls fail with Errc::would_block if leaders change or brokers do not respond.
class MetadataTopic {
 public:
    using Offsets = std::map<PartitionIndex, Offset>;
    struct Fetched {
        PartitionIndex index;
        protocol::ErrorCode error = protocol::ErrorCode::none;
        Bytes records{};
    };

    MetadataTopic(runtime::Shard& shard, node::Node& node);

    /// Returns null if it does not exist.
    metadata::TopicPtr find() const;
    runtime::Task<Result<>> create();
    /// Returns the offset after the records, once they are committed. They form one batch. Requires: there is one at
    /// least.
    runtime::Task<Result<Offset>> append(metadata::TopicPtr topic, PartitionIndex index, std::vector<Bytes> values);
    /// Returns the log starts or the high watermarks of those `partitions` for which the leader knows them.
    runtime::Task<Offsets> list_offsets(metadata::TopicPtr topic, NodeId leader, std::vector<PartitionIndex> partitions,
                                        Timestamp query);
    /// Waits a moment if there are no records.
    runtime::Task<Result<std::vector<Fetched>>> fetch(metadata::TopicPtr topic, NodeId leader, Offsets positions);

    /// Lets the calls that wait for other brokers fail.
    runtime::Task<void> close();

 private:
    struct Watch {
        std::weak_ptr<replication::Partition> partition;
        std::shared_ptr<replication::FetchWaiter> waiter;
    };

    node::FoundPartition find_own(const metadata::Topic& topic, PartitionIndex index) const;
    runtime::Task<Result<Offset>> produce(const metadata::Topic& topic, PartitionIndex index, NodeId leader,
                                          const Bytes& batch, std::int64_t count);
    runtime::Task<Fetched> read_own(const metadata::Topic& topic, PartitionIndex index, Offset position);
    runtime::Task<Result<std::vector<Fetched>>> fetch_from(const metadata::Topic& topic, NodeId leader,
                                                           const Offsets& positions);

    runtime::Shard& shard_;
    node::Node& node_;
    std::unique_ptr<node::BrokerLinks> links_;  ///< its own, so that it can close them
    std::map<PartitionIndex, Watch> watches_;
    bool has_own_changes_ = false;
    runtime::Signal own_changed_{shard_};
};

}  // namespace moldau::remote
