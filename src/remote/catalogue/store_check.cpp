#include "catalogue/store_check.h"

#include <algorithm>
#include <iterator>

#include <moldau/base/log.h>
#include <moldau/metadata/tiered_topics.h>

namespace moldau::remote {

using runtime::Task;

StoreCheck::StoreCheck(runtime::Shard& shard, const node::Node& node, const Feed& feed, Bucket& bucket,
                       runtime::Duration interval)
    : shard_(shard), node_(node), feed_(feed), bucket_(bucket), interval_(interval) {
    scheduler_.spawn(keep_marker());
}

// It looks again in each round, because the operator may mount the right share meanwhile.
Task<void> StoreCheck::keep_marker() {
    for (bool has_failed = false; !scheduler_.is_stopped();) {
        if (feed_.is_loaded() && feed_.newest_copies(1).empty()) {
            Result<> marked = co_await bucket_.find_marker(shard_, feed_.owner(), node_.options().id);
            // SeaweedFS creates a missing bucket at the first write.
            if (!marked) marked = co_await write_marker();
            if (!std::exchange(has_failed, !marked) && !marked && !scheduler_.is_stopped())
                log::warn("the cluster's first copy waits until this broker reaches the store: {}",
                          marked.error().message);
        }
        co_await scheduler_.wait(runtime::after(shard_.now(), interval_));
    }
}

Task<Result<>> StoreCheck::write_marker() {
    if (metadata::has_written_backups(*node_.view(shard_).image, feed_.owner()))
        MOLDAU_CO_CHECK(co_await bucket_.find_backups(shard_, feed_.owner()));
    co_return co_await bucket_.write_marker(shard_, feed_.owner());
}

// Older copies would also be in an outdated duplicate of the store.
Task<Result<>> StoreCheck::confirm(std::vector<tiering::SegmentPtr> earlier) {
    if (earlier.size() < copies_that_identify_store)
        std::ranges::move(feed_.newest_copies(copies_that_identify_store), std::back_inserter(earlier));
    if (earlier.empty()) co_return co_await confirm_markers();
    MOLDAU_CO_TRY(is_right, co_await has_any_of(earlier));
    if (is_right) co_return Result<>();
    co_return fail(Errc::not_found,
                   fmt::format("there is no object '{}'; nothing is copied into a store that lacks the earlier copies. "
                               "Check its mount, bucket and prefix",
                               earlier.front()->key_of(tiering::ObjectKind::log, bucket_.options().key_prefix)));
}

Task<Result<bool>> StoreCheck::has_any_of(std::vector<tiering::SegmentPtr> copies) {
    for (const tiering::SegmentPtr& segment : copies) {
        Result<bool> is_there = co_await bucket_.has_any_object(shard_, *segment);
        if (is_there.value_or(true)) co_return is_there;
    }
    co_return false;
}

Task<Result<>> StoreCheck::confirm_markers() {
    if (!feed_.is_loaded()) co_return fail(Errc::would_block, "__remote_log_metadata is not read yet");
    const auto brokers = node_.view(shard_).image->brokers;
    for (const auto& [id, broker] : brokers) {
        if (!broker.active() || !announces(broker.features, metadata::tiering_feature)) continue;
        Result<> found = co_await bucket_.find_marker(shard_, feed_.owner(), id);
        if (found) continue;
        if (found.error().code != Errc::not_found) co_return found;
        co_return fail(Errc::not_found,
                       fmt::format("the store has no marker of broker {} yet; if that lasts, give all brokers the "
                                   "same bucket and prefix, or the same shared mount",
                                   id));
    }
    co_return Result<>();
}

Task<void> StoreCheck::close() {
    co_await scheduler_.join();
}

}  // namespace moldau::remote
