#pragma once
// Checks that this broker sees the cluster's store before it copies. An unmounted share or a wrong prefix would take
// the copy, and the local segment would then be released. Earlier copies identify the store. While the cluster has
// none, each broker writes a marker there, and must see those of the others. Owned by RemoteStorage; on the first
// shard.

#include <vector>

#include <moldau/background/scheduler.h>

#include "catalogue/feed.h"
#include "store/bucket.h"

namespace moldau::remote {

/// One lost copy must not stop the copying.
inline constexpr std::size_t copies_that_identify_store = 3;

class StoreCheck {
 public:
    StoreCheck(runtime::Shard& shard, const node::Node& node, const Feed& feed, Bucket& bucket,
               runtime::Duration interval);

    /// Reports that the catalogue may be loaded now.
    void on_loading() { scheduler_.wake(); }
    /// `earlier`: the newest copies of the partition, if it has any.
    runtime::Task<Result<>> confirm(std::vector<tiering::SegmentPtr> earlier);
    /// Returns true if the store has an object of one of `copies`.
    runtime::Task<Result<bool>> has_any_of(std::vector<tiering::SegmentPtr> copies);
    runtime::Task<void> close();

 private:
    runtime::Task<void> keep_marker();
    /// Fails for a store that lacks the cluster's backups.
    runtime::Task<Result<>> write_marker();
    runtime::Task<Result<>> confirm_markers();

    runtime::Shard& shard_;
    const node::Node& node_;
    const Feed& feed_;
    Bucket& bucket_;
    const runtime::Duration interval_;
    background::Scheduler scheduler_{shard_};
};

}  // namespace moldau::remote
