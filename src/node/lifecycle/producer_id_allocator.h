#pragma once
// Hands out producer ids from blocks that the controller grants. Owned by the node, on the first shard.

#include <moldau/node/active_controller.h>

#include "broker_lifecycle.h"
#include "partitions/replica_store.h"

namespace moldau::node {

class ProducerIdAllocator {
 public:
    ProducerIdAllocator(runtime::Shard& shard, NodeId broker, const BrokerLifecycle& lifecycle,
                        ActiveController& controller, const ReplicaStore& partitions)
        : shard_(shard),
          broker_(broker),
          lifecycle_(lifecycle),
          controller_(controller),
          partitions_(partitions),
          allocated_(shard) {}

    /// As Node::next_producer_id().
    runtime::Task<Result<ProducerId>> next(const metadata::Image& image);

 private:
    runtime::Task<Result<ProducerId>> take_next();
    /// Gets the next block, or waits for the request that is under way.
    runtime::Task<Result<>> allocate_block(runtime::TimePoint deadline);

    runtime::Shard& shard_;
    const NodeId broker_;
    const BrokerLifecycle& lifecycle_;
    ActiveController& controller_;
    const ReplicaStore& partitions_;
    ProducerId next_{0};
    ProducerId end_{0};
    bool is_allocating_ = false;
    runtime::Signal allocated_;
};

}  // namespace moldau::node
