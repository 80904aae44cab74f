#pragma once
// Applies committed metadata to partitions and coordinators, and then replaces the views of all shards. Owned by the
// node, on the first shard.

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <vector>

#include <moldau/node/shares.h>

#include "controller/control.h"
#include "coordinators/group_coordinators.h"
#include "coordinators/transaction_coordinators.h"
#include "partitions/replica_store.h"

namespace moldau::node {

class MetadataPublisher {
 public:
    struct Parts {
        Control& control;
        ReplicaStore& partitions;
        GroupCoordinators& groups;
        TransactionCoordinators& transactions;
        Shares& shares;
        std::vector<View>& views;  ///< by the index of their shard
        /// Called before anything else sees an update.
        std::function<void(const Control::Update&)> on_update;
        /// Called once all views show an update. `before`: the image that they showed until then.
        std::function<void(const Control::Update&, const metadata::Image& before)> on_published;
    };

    MetadataPublisher(const runtime::World& world, runtime::Shard& control_shard, Parts parts);

    /// Publishes until close(), and then what was committed before it.
    runtime::Task<void> run(runtime::Gate::Hold hold);
    void close();

    /// The metadata log is committed further.
    void on_commit();
    /// Partitions that could not be opened are due for another attempt.
    void on_retry_due() { work_.notify_all(); }

    /// See Node::await_view(). On every shard.
    runtime::Task<void> await_view(runtime::Shard& home);

    /// Returns the number of calls of on_commit().
    std::uint64_t commits() const { return commits_; }
    /// Returns the end of the metadata log that the views show.
    Offset published_end() const { return published_end_; }
    /// Returns the offset after the last change of the image. No-op records, which an idle node writes too, do not
    /// count.
    Offset changed_end() const { return changed_end_; }

 private:
    /// Lets requests of one shard wait while its view is older than the state of the partitions.
    struct Lag {
        explicit Lag(runtime::Shard& shard) : ended(shard) {}
        std::atomic<runtime::TimePoint> deadline = runtime::TimePoint::min();  ///< in the past if the view is current
        runtime::Signal ended;
    };

    runtime::Task<void> publish();
    runtime::Task<void> replace_views(View view);

    runtime::Disk& disk_;
    runtime::Shard& shard_;
    std::vector<runtime::Shard*> shards_;  ///< all that have a view
    std::map<unsigned, Lag> lags_;         ///< by their indexes
    const Parts parts_;
    runtime::Signal work_;
    std::uint64_t commits_ = 0;
    std::uint64_t published_commits_ = 0;
    Offset published_end_{0};
    Offset changed_end_{0};
    bool is_closed_ = false;
};

}  // namespace moldau::node
