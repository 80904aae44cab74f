#pragma once
// Reaches the share coordinator of a key: by a hop if it is on this node, otherwise with Kafka's requests. Owned by
// Shares, one for each shard.

#include <memory>
#include <vector>

#include <moldau/base/persistent_map.h>
#include <moldau/node/broker_links.h>
#include <moldau/node/view.h>
#include <moldau/share/ports.h>

namespace moldau::coordinator {
class ShareStateMachine;
}  // namespace moldau::coordinator

namespace moldau::node {

using ShareStateDriver = coordinator::Driver<coordinator::ShareStateMachine>;
/// By the partition of __share_group_state.
using ShareStateTable = PersistentMap<PartitionIndex, std::shared_ptr<ShareStateDriver>>;

class ShareStateClient final : public share::StateStore {
 public:
    /// `view` and `links` are those of `shard`.
    ShareStateClient(runtime::Shard& shard, NodeId self, const View& view, BrokerLinks& links)
        : shard_(shard), self_(self), view_(view), links_(links) {}

    runtime::Task<share::StateResult> call(const share::StateRequest& request) override;

    /// For the requests of other brokers: NOT_COORDINATOR unless this node is the coordinator.
    runtime::Task<share::StateResult> call_here(const share::StateRequest& request);

    /// Sends the requests, several at a time, and repeats them after transient errors until `deadline`. An Initialize
    /// that may still arrive is not repeated, because a late copy with the same epoch would erase progress.
    /// Requires: `requests` outlives the call.
    runtime::Task<std::vector<share::StateResult>> call_all(const std::vector<share::StateRequest>& requests,
                                                            runtime::TimePoint deadline);

    /// The coordinators of this node.
    const ShareStateTable& coordinators() const { return coordinators_; }
    void set_coordinators(ShareStateTable table) { coordinators_ = std::move(table); }

 private:
    struct Coordinator {
        PartitionIndex partition{-1};
        NodeId leader = no_node;
    };
    Coordinator coordinator_of(const share::ShareKey& key) const;
    runtime::Task<share::StateResult> call_until(const share::StateRequest& request, runtime::TimePoint deadline);

    runtime::Shard& shard_;
    const NodeId self_;
    const View& view_;
    BrokerLinks& links_;
    ShareStateTable coordinators_;
};

}  // namespace moldau::node
