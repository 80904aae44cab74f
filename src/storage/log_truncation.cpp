// Cutting a log's end, and moving its start.

#include <algorithm>

#include <fmt/format.h>

#include <moldau/base/assert.h>
#include <moldau/base/log.h>
#include <moldau/runtime/file_removal.h>
#include <moldau/storage/log.h>
#include <moldau/storage/log_names.h>

#include "segment.h"

namespace moldau::storage {

Result<TruncationPoint> Log::find_truncation_point(Offset offset) const {
    if (files_.failure) return std::unexpected(*files_.failure);
    if (offset == log_end_) return TruncationPoint{.end = offset};
    const bool is_outside = offset > log_end_ || offset < files_.segments.front()->base();
    MOLDAU_CHECK(compaction.check_not_replaced(is_outside ? Offset(0) : offset));
    // The producers at an offset in remote storage are not known, so the replica begins again.
    if (offset < files_.segments.front()->base()) offset = std::min(offset, log_start_);
    if (is_outside) return TruncationPoint{.end = offset, .removed_bytes = size_bytes(), .replaces_all_segments = true};
    const std::size_t last = files_.index_of(offset);
    MOLDAU_TRY(batch, files_.segments[last]->find(offset, files_.scratch));
    TruncationPoint point{.end = batch ? std::min(offset, batch->base_offset) : offset,
                          .removed_bytes = batch ? files_.segments[last]->size_bytes() - batch->position : 0};
    // A log must not end in a gap that compaction has left, because its next start would miss those offsets.
    Offset lowest = files_.segments[last]->base();
    for (Offset probe = point.end - 1; lowest < point.end; probe = lowest + (point.end - lowest) / 2) {
        MOLDAU_TRY(next, files_.segments[last]->find(probe, files_.scratch));
        if (next && next->base_offset < point.end)
            lowest = probe + 1;
        else
            point.end = probe;
    }
    for (std::size_t i = last + 1; i < files_.segments.size(); ++i)
        point.removed_bytes += files_.segments[i]->size_bytes();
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
    const std::size_t last = files_.index_of(offset);
    std::uint64_t position = size_bytes() - point.removed_bytes;
    for (std::size_t i = 0; i < last; ++i) position -= files_.segments[i]->size_bytes();
    auto removed = remove_batches_from(last, position, point.end, now);
    // Files and memory disagree after half a truncation. Only recovery can repair that.
    if (!removed && !files_.failure) return files_.broken(std::move(removed).error());
    return removed;
}

void Log::drop_empty_epoch() {
    // The file may name that epoch, so it must be written before the journal takes further batches.
    if (epochs_.truncate_from_end(log_end_)) epochs_dirty_ = files_.directory_dirty = true;
}

Result<> Log::remove_batches_from(std::size_t segment, std::uint64_t position, Offset end, Timestamp now) {
    ++truncations_;
    truncation_unsynced_ = true;
    files_.settled = false;
    files_.recent.fill({});
    MOLDAU_CHECK(remove_segments_from(segment + 1));
    log_end_ = end;
    durable_end_ = std::min(durable_end_, end);
    recovery_point_ = std::min(recovery_point_, end);
    log_start_ = std::min(log_start_, end);
    compaction.on_truncation(end);
    // Indexes first: one that is shorter than its log is whole again after a scan.
    MOLDAU_TRY(from, active().load_indexes(end, files_.scratch));
    MOLDAU_CHECK(active().truncate(position, end));
    MOLDAU_CHECK(active().note_from(std::min(from, position), config_.index_interval_bytes, files_.scratch));
    MOLDAU_TRY(indexed_end, active().transaction_index().rewind(end));
    static_cast<void>(epochs_.truncate_from_end(end));
    return rebuild_producers(now, true, indexed_end);
}

Result<> Log::remove_all_batches(Offset start, Timestamp now) {
    if (files_.failure) return std::unexpected(*files_.failure);
    MOLDAU_CHECK(compaction.check_not_replaced(Offset(0)));
    ++truncations_;
    truncation_unsynced_ = files_.directory_dirty = true;
    files_.settled = false;
    files_.recent.fill({});
    MOLDAU_CHECK(remove_segments_from(0));
    files_.segments.push_back(std::make_unique<Segment>(files_.disk, files_.directory, start, now));
    active().join(files_.open_files);
    if (auto removed = files_.snapshots.remove_after(no_offset, files_.directory_dirty); !removed)
        return files_.broken(std::move(removed).error());
    if (auto made = active().create(); !made) return files_.broken(std::move(made).error());
    log_start_ = log_end_ = durable_end_ = recovery_point_ = start;
    compaction.on_truncation(no_offset);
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
    MOLDAU_CHECK(write_transaction_indexes());
    segment.dirty = segment.index_dirty = segment.transactions_dirty = true;
    files_.directory_dirty = epochs_dirty_ = true;
    return {};
}

// From the end on, so that a crash leaves no gap but at the end.
Result<> Log::remove_segments_from(std::size_t index) {
    while (files_.segments.size() > index) {
        if (auto removed = active().remove(); !removed) return files_.broken(std::move(removed).error());
        files_.segments.pop_back();
    }
    return {};
}

Result<> Log::write_epochs() {
    MOLDAU_CHECK(runtime::write_atomically(files_.disk, files_.path_of(LeaderEpochCache::file_name),
                                           bytes_of(epochs_.encode())));
    epochs_dirty_ = false;
    return {};
}

// What was cut must not come back behind what is appended next: neither bytes, nor index entries, nor snapshots.
Result<> Log::make_truncation_durable() {
    MOLDAU_ASSERT(!journal.has_entries());
    if (auto settled = active().transaction_index().settle(); !settled)
        return files_.broken(std::move(settled).error());
    MOLDAU_CHECK(write_epochs());
    MOLDAU_CHECK(active().write_indexes());
    FlushJob job;
    MOLDAU_TRY(file, active().file());
    job.files.push_back(file);
    job.index_paths = {active().path(suffix::index), active().path(suffix::time_index)};
    job.directory = files_.directory;
    job.sync_directory = true;
    if (auto done = job.run(files_.disk); !done) return files_.broken(std::move(done).error());
    files_.directory_dirty = truncation_unsynced_ = false;
    return {};
}

bool Log::advance_log_start(Offset offset) {
    MOLDAU_ASSERT(offset <= log_end_);
    if (offset <= log_start_) return false;
    log_start_ = offset;
    if (config_.tiering == Tiering::ending && log_start_ >= files_.first_segment_base())
        config_.tiering = Tiering::ended;
    if (epochs_.truncate_from_start(offset)) epochs_dirty_ = true;
    set_deleted_transactions_aside();
    return true;
}

Offset Log::local_start() const {
    return std::max(log_start_, files_.segments.front()->base());
}

Result<> Log::restart_at(const LogState& state, Timestamp now) {
    if (files_.failure) return std::unexpected(*files_.failure);
    MOLDAU_ASSERT(state.end > log_end_ && state.epochs.earliest());
    if (files_.segments.size() > 1 || size_bytes() > 0 || flush_in_flight() || truncation_unsynced_ ||
        journal.has_entries())
        return fail(Errc::would_block,
                    "the replica has not released its segments yet; it can restart at a later offset only once its "
                    "local log is empty");
    ProducerState producers;
    MOLDAU_CHECK(producers.decode_snapshot(state.producer_snapshot, state.end));
    if (state.epochs.latest_epoch() < config_.foreign_end) producers.make_foreign();
    files_.settled = false;
    epochs_dirty_ = files_.directory_dirty = true;
    tiering.mark_directory();
    // A start drops snapshots and epochs after the log's end, so only the rename decides.
    const std::string snapshot = files_.snapshots.path_of(state.end);
    auto segment = std::make_unique<Segment>(files_.disk, files_.directory, state.end, now);
    Result<> done = runtime::replace_file(files_.disk, snapshot, producers.encode_snapshot());
    if (done)
        done = runtime::write_atomically(files_.disk, files_.path_of(LeaderEpochCache::file_name),
                                         bytes_of(state.epochs.encode()));
    if (done) done = files_.disk.rename(active().path(suffix::log), segment->path(suffix::log));
    if (!done) {
        static_cast<void>(runtime::remove_if_exists(files_.disk, snapshot));
        return files_.not_done(std::move(done).error());
    }
    done = active().remove();
    if (done) done = files_.snapshots.remove_after(no_offset, files_.directory_dirty);
    if (done) done = files_.disk.sync_directory(files_.directory);
    if (!done) return files_.broken(std::move(done).error());
    ++truncations_;
    segment->reset_indexes();
    segment->join(files_.open_files);
    files_.segments.back() = std::move(segment);
    files_.snapshots.on_found(state.end);
    files_.snapshots.on_synced(state.end);
    log_start_ = std::max(log_start_, state.epochs.earliest()->start_offset);
    log_end_ = durable_end_ = recovery_point_ = state.end;
    compaction.on_truncation(no_offset);
    epochs_ = state.epochs;
    epochs_dirty_ = epochs_.truncate_from_start(log_start_);
    producers_ = std::move(producers);
    producers_.on_recovered(now, config_.producer_id_expiration_ms);
    set_deleted_transactions_aside();
    return {};
}

}  // namespace moldau::storage
