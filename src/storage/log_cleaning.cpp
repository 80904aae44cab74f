#include <algorithm>

#include <moldau/base/assert.h>
#include <moldau/storage/log.h>
#include <moldau/storage/log_names.h>

#include "cleaner/cleaning_plan.h"
#include "segment.h"

namespace moldau::storage {

std::vector<CleanSource> LogCompaction::closed_segments() const {
    std::vector<CleanSource> closed;
    closed.reserve(files_.segments.size() - 1);
    for (std::size_t i = 0; i + 1 < files_.segments.size(); ++i) {
        Segment& segment = *files_.segments[i];
        closed.push_back({.base = segment.base(),
                          .end = files_.segments[i + 1]->base(),
                          .size_bytes = segment.size_bytes(),
                          .index_bytes = segment.offset_index().file().size_bytes(),
                          .time_index_bytes = segment.time_index().file().size_bytes()});
    }
    return closed;
}

Result<Offset> LogCompaction::cleanable_limit(Timestamp now, Offset first_dirty, Offset high_watermark) const {
    // Before the recovery point all is durable; but a segment may have been closed since.
    const Offset limit = std::min({files_.active_segment_base(), log_.recovery_point(),
                                   log_.last_stable_offset(high_watermark), log_.config().held_from()});
    for (std::size_t i = files_.index_of(first_dirty); i + 1 < files_.segments.size(); ++i) {
        Segment& segment = *files_.segments[i];
        if (segment.base() >= limit) break;
        if (segment.dirty || segment.index_dirty || segment.transactions_dirty) return segment.base();
        if (log_.config().min_compaction_lag_ms <= 0) continue;
        MOLDAU_TRY(newest, segment.retention_timestamp());
        if (now - newest < log_.config().min_compaction_lag_ms) return segment.base();
    }
    return limit;
}

Result<bool> LogCompaction::is_overdue(Timestamp now, Offset first_dirty) const {
    if (log_.config().max_compaction_lag_ms == INT64_MAX) return false;
    for (std::size_t i = files_.index_of(first_dirty); i + 1 < files_.segments.size(); ++i) {
        MOLDAU_TRY(first, files_.segments[i]->first_timestamp(files_.scratch));
        if (first.value() > 0 && now - first > log_.config().max_compaction_lag_ms) return true;
    }
    return false;
}

Result<std::optional<Cleanable>> LogCompaction::find_cleanable(Timestamp now, Offset high_watermark) const {
    if (files_.failure || replacing_ || !log_.config().cleanup_compact) return std::nullopt;
    // Without its tombstones the values in remote storage would return.
    if (log_.log_start() < files_.first_segment_base()) return std::nullopt;
    const Offset first_dirty = first_dirty_offset(first_dirty_, log_.log_start(), log_.log_end());
    MOLDAU_TRY(limit, cleanable_limit(now, first_dirty, high_watermark));
    const std::vector<CleanSource> closed = closed_segments();
    const CleanRange range = clean_range(closed, first_dirty, limit);
    if (range.dirty_bytes == 0) return std::nullopt;
    bool due = range.dirty_ratio() > log_.config().min_cleanable_dirty_ratio;
    if (!due) {
        MOLDAU_TRY(overdue, is_overdue(now, first_dirty));
        due = overdue;
    }
    if (!due) return std::nullopt;
    // The job reads these files, and the latest aborts may still be in memory.
    for (const auto& segment : files_.segments) {
        auto written = segment->transaction_index().complete();
        if (!written && is_shortage(written.error())) return std::nullopt;
        if (!written) return std::unexpected(std::move(written).error());
    }
    auto room = static_cast<std::uint64_t>(log_.config().segment_bytes);
    for (const CleanSource& each : closed) room = std::max(room, each.size_bytes);
    return Cleanable{.first_dirty = range.first_dirty,
                     .end = range.end,
                     .dirty_ratio = range.dirty_ratio(),
                     .room_bytes = std::min(room, range.clean_bytes + range.dirty_bytes)};
}

std::unique_ptr<CleaningJob> LogCompaction::begin_cleaning(const Cleanable& what,
                                                           const CleaningOptions& options) const {
    CleaningJob::Plan plan{
        .directory = files_.directory,
        .first_dirty = what.first_dirty,
        .end = what.end,
        .options = options,
        .rules = {.now = options.now, .delete_retention_ms = log_.config().delete_retention_ms},
        .limits = {.segment_bytes = static_cast<std::uint64_t>(log_.config().segment_bytes),
                   .segment_index_bytes = static_cast<std::uint64_t>(log_.config().segment_index_bytes)},
        .index_interval_bytes = log_.config().index_interval_bytes,
        .truncations = log_.truncations(),
        .sources = {}};
    for (const auto& [id, entry] : log_.producers().producers()) {
        // Only the last batch, because kafka-go panics at several empty ones in a row. Snapshots have the others.
        if (entry.count == 0) {
            plan.rules.fences.push_back({id, entry.epoch});
        } else if (const Offset last = entry.batches().back().last_offset; last < what.end) {
            plan.rules.marks.push_back({id, last});
        }
    }
    plan.rules.first_dirty = what.first_dirty;
    std::ranges::sort(plan.rules.marks);
    std::ranges::sort(plan.rules.fences);
    for (std::size_t i = 0; i < files_.segments.size(); ++i) {
        const TransactionIndex& index = files_.segments[i]->transaction_index();
        if (!index.is_empty())
            plan.aborted.push_back(
                {index.path(), files_.segments[i]->base(), files_.end_of(i, log_.log_end()), index.size_bytes()});
    }
    for (const CleanSource& each : closed_segments()) {
        if (each.base >= what.end) break;
        Segment& segment = *files_.segments[plan.sources.size()];
        plan.sources.push_back({each, segment.path(""), segment.transaction_index().count(), segment.modified_at});
    }
    return std::unique_ptr<CleaningJob>(new CleaningJob(files_.disk, std::move(plan)));
}

bool LogCompaction::is_current(const CleaningJob& job) const {
    return !files_.failure && job.plan_->truncations == log_.truncations();
}

// Retention may have deleted some, but nothing makes another segment of the same offsets, unless the log was cut.
std::optional<std::size_t> LogCompaction::find_sources(const CleaningJob& job) const {
    const CleaningJob::Plan& plan = *job.plan_;
    const SourceGroup& group = plan.groups[job.group_];
    const std::size_t first = files_.index_of(plan.sources[group.first].base);
    if (first + group.count >= files_.segments.size()) return std::nullopt;
    for (std::size_t i = 0; i < group.count; ++i) {
        const CleaningJob::Source& source = plan.sources[group.first + i];
        const Segment& segment = *files_.segments[first + i];
        if (segment.base() != source.base || segment.size_bytes() != source.size_bytes) return std::nullopt;
    }
    return first;
}

bool LogCompaction::begin_replacement(const CleaningJob& job) {
    MOLDAU_ASSERT(!replacing_);
    if (!is_current(job) || !find_sources(job)) return false;
    const CleaningJob::Plan& plan = *job.plan_;
    const SourceGroup& group = plan.groups[job.group_];
    replacing_ = Replacing{plan.sources[group.first].base, plan.sources[group.first + group.count - 1].end};
    return true;
}

void LogCompaction::adopt_replacement(CleaningJob& job) {
    const auto first = find_sources(job);
    MOLDAU_ASSERT(replacing_ && first && job.result_);
    const SourceGroup& group = job.plan_->groups[job.group_];
    job.adopted_ = job.result_.get();
    job.result_->join(files_.open_files);
    files_.segments[*first] = std::move(job.result_);
    const auto next = files_.segments.begin() + static_cast<std::ptrdiff_t>(*first) + 1;
    files_.segments.erase(next, next + static_cast<std::ptrdiff_t>(group.count) - 1);
}

Result<> LogCompaction::finish_replacement(CleaningJob& job, Result<> retired) {
    MOLDAU_ASSERT(replacing_ && job.adopted_ != nullptr);
    // The next start does the same.
    if (retired) retired = job.adopted_->rename("");
    if (!retired && is_shortage(retired.error())) return retired;
    job.adopted_ = nullptr;
    replacing_.reset();
    return retired ? retired : files_.broken(std::move(retired).error());
}

void LogCompaction::leave_replacement(CleaningJob& job) const {
    MOLDAU_ASSERT(replacing_);
    job.adopted_ = nullptr;
}

void LogCompaction::finish_cleaning(const CleaningJob& job) {
    if (is_current(job)) first_dirty_ = job.cleaned_end();
}

Result<> LogCompaction::check_not_replaced(Offset offset) const {
    if (!replacing_ || offset >= replacing_->end) return {};
    return fail(Errc::would_block, fmt::format("{}: the segments from {} to {} are being replaced: try again",
                                               files_.directory, replacing_->begin, replacing_->end - 1));
}

void LogCompaction::check_invariants() const {
    if (replacing_)
        MOLDAU_ASSERT(replacing_->begin < replacing_->end && replacing_->end <= files_.active_segment_base());
}

}  // namespace moldau::storage
