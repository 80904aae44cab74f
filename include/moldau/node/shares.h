#pragma once
// The parts of a node that serve the records of share groups: sessions, share partitions and share coordinators. The
// members of share groups are at the group coordinators. Owned by the node; started and stopped on the first shard.

#include <memory>
#include <vector>

#include <moldau/metadata/image_builder.h>
#include <moldau/node/node.h>
#include <moldau/node/share_partitions.h>
#include <moldau/node/share_state_client.h>
#include <moldau/runtime/guarded.h>
#include <moldau/share/sessions.h>

namespace moldau::node {

template <class Machine>
class Coordinators;

class Shares {
 public:
    /// `views`: one for each shard, each read on its shard.
    Shares(const runtime::World& world, const NodeOptions& options, const std::vector<View>& views,
           ActiveController& controller, const std::shared_ptr<net::RemoteNodes>& nodes);
    ~Shares();

    /// Makes coordinators and share partitions match the views, which have just been replaced.
    runtime::Task<void> apply(const metadata::Delta& delta);
    /// Stops everything for good. Call it before the partitions are closed.
    runtime::Task<void> stop();

    // Each is used on `shard` alone.
    SharePartitions& partitions(const runtime::Shard& shard);
    ShareStateClient& state(const runtime::Shard& shard);

    // On every shard.
    runtime::Guarded<share::Sessions>& sessions() { return sessions_; }
    const share::BrokerShareSettings& settings() const { return settings_; }

    /// Part of Node::check_invariants().
    void check_invariants() const;

 private:
    struct OfShard;

    /// Moves the start of each state log up to its oldest snapshot in use, at intervals.
    runtime::Task<void> prune_logs(runtime::Gate::Hold hold);

    const runtime::World world_;
    runtime::Shard& shard_;
    const View& view_;
    const metadata::ConfigView file_config_;  ///< for settings that do not change while the broker runs
    const share::BrokerShareSettings settings_;
    runtime::Guarded<share::Sessions> sessions_;
    std::vector<std::unique_ptr<OfShard>> shards_;
    std::unique_ptr<Coordinators<coordinator::ShareStateMachine>> coordinators_;
    bool is_in_use_ = false;  ///< the cluster has had share groups turned on, or a state topic
    bool is_stopped_ = false;
    runtime::Signal stopping_;
    runtime::Gate tasks_;
};

}  // namespace moldau::node
