// Cutting a log's end or beginning.

#include <algorithm>

#include <fmt/format.h>

#include <moldau/base/assert.h>
#include <moldau/base/log.h>
#include <moldau/storage/log.h>
#include <moldau/storage/log_names.h>

#include "retention_scan.h"
#include "segment.h"

namespace moldau::storage {

Result<TruncationPoint> Log::find_truncation_point(Offset offset) {
    if (failure_) return std::unexpected(*failure_);
    if (offset == log_end_) return TruncationPoint{.end = offset};
    const bool is_outside = offset > log_end_ || offset < segments_.front()->base();
    MOLDAU_CHECK(check_not_replaced(is_outside ? Offset(0) : offset));
    // The producers at an offset in remote storage are not known, so the replica begins again.
    if (offset < segments_.front()->base()) offset = std::min(offset, log_start_);
    if (is_outside) return TruncationPoint{.end = offset, .removed_bytes = size_bytes(), .replaces_all_segments = true};
    const std::size_t last = segment_index_of(offset);
    MOLDAU_TRY(batch, segments_[last]->find(offset, scratch_));
    TruncationPoint point{.end = batch ? std::min(offset, batch->base_offset) : offset,
                          .removed_bytes = batch ? segments_[last]->size_bytes() - batch->position : 0};
    // A log must not end in a gap that compaction has left, because its next start would miss those offsets.
    Offset lowest = segments_[last]->base();
    for (Offset probe = point.end - 1; lowest < point.end; probe = lowest + (point.end - lowest) / 2) {
        MOLDAU_TRY(next, segments_[last]->find(probe, scratch_));
        if (next && next->base_offset < point.end)
            lowest = probe + 1;
        else
            point.end = probe;
    }
    for (std::size_t i = last + 1; i < segments_.size(); ++i) point.removed_bytes += segments_[i]->size_bytes();
    return point;
}

Result<> Log::begin_truncation(Offset offset, Timestamp now) {
    MOLDAU_TRY(point, find_truncation_point(offset));
    if (offset == log_end_) {
        // A leader that appended nothing leaves its epoch here. Its successors do not know that epoch: a follower that
        // kept it would name it in every fetch, and be told to truncate to this offset again.
        drop_empty_epoch();
        return {};
    }
    if (point.replaces_all_segments) return remove_all_batches(point.end, now);
    const std::size_t last = segment_index_of(offset);
    std::uint64_t position = size_bytes() - point.removed_bytes;
    for (std::size_t i = 0; i < last; ++i) position -= segments_[i]->size_bytes();
    auto removed = remove_batches_from(last, position, point.end, now);
    // Files and memory disagree after half a truncation. Only recovery can repair that.
    if (!removed && !failure_) return broken(std::move(removed).error());
    return removed;
}

void Log::drop_empty_epoch() {
    // The file may name that epoch, so it must be written before the journal takes further batches.
    if (epochs_.truncate_from_end(log_end_)) epochs_dirty_ = directory_dirty_ = true;
}

Result<> Log::remove_batches_from(std::size_t segment, std::uint64_t position, Offset end, Timestamp now) {
    ++truncations_;
    truncation_unsynced_ = true;
    settled_ = false;
    recent_.fill({});
    MOLDAU_CHECK(remove_segments_from(segment + 1));
    log_end_ = end;
    durable_end_ = std::min(durable_end_, end);
    recovery_point_ = std::min(recovery_point_, end);
    log_start_ = std::min(log_start_, end);
    first_dirty_ = std::min(first_dirty_, end);
    // Indexes first: one that is shorter than its log is whole again after a scan.
    MOLDAU_TRY(from, active().load_indexes(end, scratch_));
    MOLDAU_CHECK(active().truncate(position, end));
    MOLDAU_CHECK(active().note_from(std::min(from, position), config_.index_interval_bytes, scratch_));
    MOLDAU_TRY(indexed_end, active().transaction_index().rewind(end));
    static_cast<void>(epochs_.truncate_from_end(end));
    return rebuild_producers(now, true, indexed_end);
}

Result<> Log::remove_all_batches(Offset start, Timestamp now) {
    if (failure_) return std::unexpected(*failure_);
    MOLDAU_CHECK(check_not_replaced(Offset(0)));
    ++truncations_;
    truncation_unsynced_ = directory_dirty_ = true;
    settled_ = false;
    recent_.fill({});
    MOLDAU_CHECK(remove_segments_from(0));
    segments_.push_back(std::make_unique<Segment>(disk_, directory_, start, now));
    active().join(open_files_);
    if (auto removed = snapshots_.remove_after(no_offset, directory_dirty_); !removed)
        return broken(std::move(removed).error());
    if (auto made = active().create(); !made) return broken(std::move(made).error());
    log_start_ = log_end_ = durable_end_ = recovery_point_ = start;
    first_dirty_ = no_offset;
    producers_.clear(start);
    epochs_dirty_ |= epochs_.clear();
    return {};
}

Result<> Log::rebase_empty(Offset offset, Timestamp now) {
    MOLDAU_ASSERT(size_bytes() == 0 && offset < log_end_);
    const bool was_unsynced = truncation_unsynced_;
    MOLDAU_CHECK(remove_all_batches(offset, now));
    truncation_unsynced_ = was_unsynced;  // no batch was removed that could reappear
    return {};
}

Result<Offset> Log::truncate_to(Offset offset, Timestamp now) {
    MOLDAU_CHECK(begin_truncation(std::min(offset, log_end_), now));
    if (truncation_unsynced_) MOLDAU_CHECK(make_truncation_durable());
    return log_end_;
}

Result<> Log::truncate_fully_and_start_at(Offset offset, Timestamp now) {
    MOLDAU_CHECK(remove_all_batches(offset, now));
    return make_truncation_durable();
}

Result<> Log::prepare_truncation_flush() {
    Segment& segment = active();
    MOLDAU_CHECK(segment.write_indexes());
    MOLDAU_CHECK(segment.transaction_index().trim());
    segment.dirty = segment.index_dirty = segment.transactions_dirty = true;
    directory_dirty_ = epochs_dirty_ = true;
    return {};
}

Result<> Log::check_not_replaced(Offset offset) const {
    if (!replacing_ || offset >= replacing_->end) return {};
    return fail(Errc::would_block, fmt::format("{}: the segments from {} to {} are being replaced: try again",
                                               directory_, replacing_->begin, replacing_->end - 1));
}

// From the end on, so that a crash leaves no gap but at the end.
Result<> Log::remove_segments_from(std::size_t index) {
    while (segments_.size() > index) {
        if (auto removed = active().remove(); !removed) return broken(std::move(removed).error());
        segments_.pop_back();
    }
    return {};
}

Result<> Log::write_epochs() {
    MOLDAU_CHECK(runtime::write_atomically(disk_, path_of(LeaderEpochCache::file_name), bytes_of(epochs_.encode())));
    epochs_dirty_ = false;
    return {};
}

// What was cut must not come back behind what is appended next: neither bytes, nor index entries, nor snapshots.
Result<> Log::make_truncation_durable() {
    MOLDAU_ASSERT(!has_journal_entries_);
    if (auto settled = active().transaction_index().settle(); !settled) return broken(std::move(settled).error());
    MOLDAU_CHECK(write_epochs());
    MOLDAU_CHECK(active().write_indexes());
    FlushJob job;
    MOLDAU_TRY(file, active().file());
    job.files.push_back(file);
    job.index_paths = {active().path(suffix::index), active().path(suffix::time_index)};
    job.directory = directory_;
    job.sync_directory = true;
    if (auto done = job.run(disk_); !done) return broken(std::move(done).error());
    directory_dirty_ = truncation_unsynced_ = false;
    return {};
}

bool Log::advance_log_start(Offset offset) {
    MOLDAU_ASSERT(offset <= log_end_);
    if (offset <= log_start_) return false;
    log_start_ = offset;
    if (config_.tiering == Tiering::ending && log_start_ >= first_segment_base()) config_.tiering = Tiering::ended;
    if (epochs_.truncate_from_start(offset)) epochs_dirty_ = true;
    set_deleted_transactions_aside();
    return true;
}

// After a crash the log ends at the recovery point or behind it, and the producers of what is gone are those of a
// durable snapshot: there must be one that tells of them all, or everything must be durable, so that one can be made
// now.
Result<std::optional<Expiry>> Log::find_expired(Timestamp now, Offset high_watermark) {
    if (failure_) return std::unexpected(*failure_);
    // Deleting the active segment would roll it, and the flush of a truncation syncs the active segment.
    if (truncation_unsynced_) high_watermark = std::min(high_watermark, log_end_ - 1);
    const Offset surely_kept = recovery_point_ == log_end_ ? log_end_ : snapshots_.durable();
    // The leader's remote retention raises the log start instead, because it counts both tiers.
    LogConfig rules = config_;
    if (rules.tiering == Tiering::copying) rules.cleanup_delete = false;
    const RetentionScan scan(rules, segments_, log_start_, log_end_, scratch_);
    MOLDAU_TRY(expired, scan.list_expired(now, std::min(high_watermark, surely_kept)));
    const std::size_t count = expired.count;
    if (count == 0 && checkpoint_refused_) {
        MOLDAU_TRY(would_go, scan.list_expired(now, high_watermark));
        if (would_go.count > 0)
            return fail(checkpoint_refused_->code, fmt::format("{}: no checkpoint, which must come first: {}",
                                                               directory_, checkpoint_refused_->message));
    }
    if (count == 0) return std::nullopt;
    if (count == segments_.size()) MOLDAU_CHECK(roll_at(log_end_, now));
    Expiry due{.new_start = std::max(log_start_, segments_[count]->base()),
               .directory = directory_,
               .reason = std::move(expired.reason)};
    if (snapshots_.durable() >= due.new_start) return due;
    MOLDAU_CHECK(snapshots_.write(producers_, log_end_, directory_dirty_));
    due.snapshot_at = log_end_;
    due.snapshot_path = snapshots_.path_of(log_end_);
    return due;
}

Result<> Expiry::make_durable(runtime::Disk& disk) const {
    if (snapshot_at != no_offset) MOLDAU_CHECK(runtime::sync_file(disk, snapshot_path));
    auto synced = disk.sync_directory(directory);
    if (!synced && synced.error().code == Errc::not_found) return {};
    return synced;
}

void Log::let_go(const Expiry& expiry) {
    snapshots_.on_synced(expiry.snapshot_at);
    const Offset first = segments_.front()->base();
    const Offset end = std::min(expiry.new_start, log_end_);
    log::info("{}-{}: retention deletes the segments with the offsets {} to {}: {}", name_.topic, name_.partition,
              first, end - 1, expiry.reason);
    static_cast<void>(advance_log_start(end));
}

Result<std::vector<std::string>> Log::delete_expired(std::size_t most_segments) {
    if (failure_) return std::unexpected(*failure_);
    settled_ = false;
    std::vector<std::string> files;
    for (; most_segments > 0 && segments_.size() > 1 && segments_[1]->base() <= log_start_; --most_segments) {
        Segment& segment = *segments_.front();
        if (replacing_ && replacing_->begin <= segment.base() && segment.base() < replacing_->end) break;
        if (auto renamed = segment.mark_deleted(files); !renamed) {
            if (files.empty()) return std::unexpected(std::move(renamed).error());
            // The caller has those before to remove; the next time begins here.
            log::warn("{}: segment {} is not deleted yet: {}", directory_, segment.base(), renamed.error().message);
            break;
        }
        if (snapshots_.offsets().contains(segment.base())) snapshots_.remove(segment.base());
        segments_.erase(segments_.begin());
        directory_dirty_ = true;
    }
    return files;
}

}  // namespace moldau::storage
