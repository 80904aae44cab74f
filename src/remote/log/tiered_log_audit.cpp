// How a leader notices copies that the store has lost. It lists the folder of its partition when it first leads, and
// then once in a long while. A listing takes one request for a thousand objects.

#include <algorithm>
#include <ranges>
#include <set>

#include <moldau/base/log.h>
#include <moldau/base/plural.h>

#include "log/tiered_log.h"

namespace moldau::remote {

using runtime::Task;
using tiering::Link;
using tiering::SegmentPtr;

namespace {

/// An hour by default.
constexpr int rounds_per_listing = 120;
/// The repair reads each of them in each round.
constexpr std::size_t max_repairs_of_audit = 32;

}  // namespace

bool TieredLog::can_audit() const {
    return is_active() && snapshot_.copies && partition_->led_epoch() && !partition_->is_adopting() &&
           storage::has_remote_part(log().config().tiering);
}

bool TieredLog::needs_audit() const {
    const runtime::TimePoint now = tools_.shard.now();
    return now >= next_audit_at_ && (now >= next_listing_at_ || !lost_.empty()) && can_audit();
}

Task<void> TieredLog::audit() {
    bool lists = tools_.shard.now() >= next_listing_at_;
    if (!lists) {
        // One request shows whether the operator has put the objects back.
        const Link first = lost_.front();
        const Result<> confirmed = co_await tools_.bucket.confirm(tools_.shard, *first.segment);
        if (!can_audit()) co_return;
        lists = confirmed || first.end <= log().log_start() || !snapshot_.copies->find(first.segment->name);
    }
    Result<> listed;
    if (lists) listed = co_await list_copies();
    const runtime::Duration interval = tools_.settings.task_interval;
    next_audit_at_ = runtime::after(tools_.shard.now(), interval);
    if (lists && listed)
        next_listing_at_ = runtime::after(
            tools_.shard.now(), std::min(interval, runtime::Duration::max() / rounds_per_listing) * rounds_per_listing);
}

// A copy is finished after its upload, and is removed after its deletion. So the store must have those that the
// catalogue has before and after the listing.
Task<Result<>> TieredLog::list_copies() {
    const std::vector<SegmentPtr> copies(std::from_range, readable_chain() | std::views::transform(&Link::segment));
    std::vector<SegmentPtr> missing;
    if (!copies.empty()) {
        MOLDAU_CO_TRY(found, co_await tools_.bucket.find_missing(tools_.shard, copies));
        missing = std::move(found);
    }
    if (!can_audit()) co_return fail(Errc::would_block, "the replica has another role");
    const std::set<SegmentPtr> is_missing(missing.begin(), missing.end());
    const std::size_t lost_before = std::exchange(lost_, {}).size();
    for (const Link& link : readable_chain()) {
        if (!is_missing.contains(link.segment)) continue;
        if (link.start < log().local_start()) {
            lost_.push_back(link);
        } else if (damaged_.size() < max_repairs_of_audit) {
            damaged_.emplace(link.segment->name.id, link.segment);
        }
    }
    LogReport report;
    report_lost(report);
    if (lost_.size() > lost_before && !report.problem.empty())
        tools_.warn(fmt::format("{}-{}: {}", log().name().topic, key_.second, report.problem));
    co_return Result<>();
}

void TieredLog::report_lost(LogReport& report) const {
    const auto is_needed = [this](const Link& link) {
        return link.end > log().log_start() && snapshot_.copies->find(link.segment->name) != nullptr;
    };
    const std::vector<Link> needed(std::from_range, lost_ | std::views::filter(is_needed));
    if (needed.empty() || report.gap != no_offset) return;
    const RemoteOptions& options = tools_.bucket.options();
    report.gap = std::max(needed.front().start, log().log_start());
    report.problem = fmt::format(
        "the {} lacks objects of {} between the offsets {} and {}, beginning with '{}'. Check the store's mount, "
        "bucket and prefix, put the objects back, or give up these records with 'moldau topic trim'",
        options.store.name(), counted(needed.size(), "segment", "segments"), report.gap, needed.back().end - 1,
        needed.front().segment->key_of(tiering::ObjectKind::log, options.key_prefix));
}

}  // namespace moldau::remote
