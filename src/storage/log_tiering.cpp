// The local part of a tiered log (ADR 0020).
//
// No checkpoint names the local start: it is the base of the first segment. So segments are released one at a time,
// with a sync of the directory between them, and a power cut never leaves a gap.

#include <algorithm>

#include <fmt/format.h>

#include <moldau/base/assert.h>
#include <moldau/runtime/file_removal.h>
#include <moldau/storage/log.h>
#include <moldau/storage/log_names.h>

#include "retention_scan.h"
#include "segment.h"

namespace moldau::storage {

namespace {

/// The topic's settings may no longer say that it was tiered when the log is opened again. A full disk must not prevent
/// a release, so a failure is ignored. The caller syncs the directory.
void mark_as_tiered(runtime::Disk& disk, const std::string& directory) {
    static_cast<void>(disk.open(runtime::join_path(directory, tiered_file_name), runtime::OpenMode::create));
}

}  // namespace

Result<> SegmentExport::verify() const {
    Bytes buffer;
    BatchScanner scanner(*file, 0, size_bytes, BatchScanner::Depth::checksums, buffer);
    const auto damaged = [this](std::uint64_t position, Error error) {
        return std::unexpected(
            std::move(error).within(fmt::format("{}{} at position {}", stem, suffix::log, position)));
    };
    for (Offset next = start; scanner.next(); next = scanner.batch().next_offset()) {
        std::string_view damage = order_damage(scanner.batch(), start, next);
        if (scanner.batch().next_offset() > state.end) damage = "the offsets are higher than the segment's";
        if (!scanner.crc_ok()) damage = "the CRC is wrong";
        if (!damage.empty()) return damaged(scanner.position(), {Errc::corrupt, std::string(damage)});
    }
    if (!scanner.status()) return damaged(scanner.next_position(), scanner.status().error());
    return {};
}

Offset Log::local_start() const {
    return std::max(log_start_, segments_.front()->base());
}

Offset Log::segment_base(Offset offset) const {
    return segments_[segment_index_of(offset)]->base();
}

std::uint64_t Log::bytes_from(Offset offset) const {
    std::uint64_t sum = 0;
    for (auto each = segments_.rbegin(); each != segments_.rend() && (*each)->base() >= offset; ++each)
        sum += (*each)->size_bytes();
    return sum;
}

Result<bool> Log::is_idle_for_too_long(Timestamp now) {
    Segment& segment = active();
    if (segment.size_bytes() == 0) return false;
    // The records of a backfill are old when they arrive, and a timestamp in the future gives no age.
    const std::int64_t idle_ms = now - segment.modified_at;
    const std::int64_t age_ms =
        std::min(std::max(segment.waited_for_roll(now, now), idle_ms), now - segment.opened_at());
    return age_ms > config_.segment_ms || (config_.local_retention_ms >= 0 && idle_ms > config_.local_retention_ms);
}

Result<std::optional<SegmentExport>> Log::export_segment(Offset offset, Offset stable_end, Timestamp now) {
    const std::size_t index = segment_index_of(offset);
    const Offset end = end_of(index);
    if (index + 1 == segments_.size() || end > std::min(stable_end, recovery_point_) || replacing_) return std::nullopt;
    Segment& segment = *segments_[index];
    MOLDAU_CHECK(segment.confirm_largest_timestamp(scratch_));
    MOLDAU_TRY(newest, segment.retention_timestamp());
    const bool is_due =
        (config_.copy_lag_ms < 0 && config_.copy_lag_bytes < 0) || config_.copy_lag_ms == 0 ||
        (config_.copy_lag_ms > 0 && now - std::min(newest, segment.modified_at) >= config_.copy_lag_ms) ||
        (config_.copy_lag_bytes >= 0 && std::cmp_greater_equal(bytes_from(end), config_.copy_lag_bytes));
    if (!is_due) return std::nullopt;
    if (!epochs_.epoch_of(std::max(segment.base(), log_start_)))
        return fail(Errc::unsupported, fmt::format("{} has records without a leader epoch: they are damaged, or of "
                                                   "Kafka before 0.11. Trim the topic past them",
                                                   segment.path(suffix::log)));
    MOLDAU_CHECK(segment.transaction_index().complete());
    MOLDAU_TRY(snapshot, snapshot_at_segment(index + 1));
    MOLDAU_TRY(file, segment.file());
    LogState state{end, epochs_, std::move(snapshot)};
    static_cast<void>(state.epochs.truncate_from_end(end));
    return SegmentExport{.start = segment.base(),
                         .state = std::move(state),
                         .max_timestamp = newest,
                         .size_bytes = segment.size_bytes(),
                         .file = std::move(file),
                         .stem = segment.path(""),
                         .transaction_index_bytes = segment.transaction_index().size_bytes()};
}

// A roll writes the snapshot without a sync, and not at all on a full disk.
Result<Bytes> Log::snapshot_at_segment(std::size_t index) {
    ProducerState producers;
    producers.clear(segments_.front()->base());
    std::size_t next = index;
    for (;; --next) {
        const Offset base = segments_[next]->base();
        Result<Bytes> content = runtime::read_whole(disk_, snapshots_.path_of(base));
        if (!content && content.error().code != Errc::not_found) return content;
        const bool is_intact = content && producers.decode_snapshot(*content, base);
        if (is_intact && next == index) return content;
        if (is_intact || next == 0) break;
    }
    const Offset end = segments_[index]->base();
    // A checkpoint may be writing this very file.
    if (flush_in_flight() && index + 1 == segments_.size() && snapshots_.offsets().contains(end))
        return fail(Errc::would_block, "a flush is in flight");
    for (; next < index; ++next) MOLDAU_CHECK(replay_segment(*segments_[next], segments_[next]->base(), producers));
    snapshots_.remove(end);
    MOLDAU_CHECK(snapshots_.write(producers, end, directory_dirty_));
    return producers.encode_snapshot();
}

Result<Offset> Log::locally_expired_end(Timestamp now) {
    LogConfig local = config_;
    local.cleanup_delete = true;
    local.has_table = false;  // it reads remote segments too
    local.retention_ms = config_.local_retention_ms;
    local.retention_bytes = config_.local_retention_bytes;
    const RetentionScan scan(local, segments_, log_start_, log_end_, scratch_);
    MOLDAU_TRY(expired,
               scan.list_expired(now, std::min(active_segment_base(), recovery_point_), AgeBy::records_or_file));
    return segments_[std::min(expired.count, segments_.size() - 1)]->base();
}

Result<std::optional<Expiry>> Log::prepare_release(Offset end) {
    if (failure_) return std::unexpected(*failure_);
    if (segments_.size() == 1 || segments_[1]->base() > std::min(end, recovery_point_) || replacing_ ||
        truncation_unsynced_)
        return std::nullopt;
    // Recovery and truncation replay the producers from the first segment on.
    MOLDAU_CHECK(snapshot_at_segment(1));
    mark_as_tiered(disk_, directory_);
    const Offset start = segments_[1]->base();
    return Expiry{
        .new_start = start, .snapshot_at = start, .snapshot_path = snapshots_.path_of(start), .directory = directory_};
}

// The indexes stay until the rename is durable. Otherwise the segment could return without its aborted transactions.
Result<> Log::begin_release(const Expiry& prepared) {
    MOLDAU_ASSERT(!released_ && segments_.size() > 1 && segments_[1]->base() == prepared.new_start);
    const std::string path = segments_.front()->path(suffix::log);
    MOLDAU_CHECK(disk_.rename(path, fmt::format("{}{}", path, suffix::deleted)));
    snapshots_.on_synced(prepared.snapshot_at);
    released_ = std::move(segments_.front());
    released_->release_files();
    released_->join(nullptr);
    segments_.erase(segments_.begin());
    settled_ = false;
    directory_dirty_ = true;
    return {};
}

std::vector<std::string> Log::finish_release() {
    if (!released_) return {};
    const std::unique_ptr<Segment> segment = std::move(released_);
    std::vector<std::string> files{fmt::format("{}{}", segment->path(suffix::log), suffix::deleted)};
    // After a truncation the names may belong to a new segment. A start removes indexes without a segment.
    if (segment->base() >= segments_.front()->base()) return files;
    static_cast<void>(segment->mark_deleted(files));
    snapshots_.remove(segment->base());
    return files;
}

Result<> Log::collect_aborted(Offset from, Offset end, std::vector<AbortedTransaction>& found) {
    for (std::size_t i = 0; i < segments_.size(); ++i) {
        TransactionIndex& index = segments_[i]->transaction_index();
        if (index.is_empty()) continue;
        MOLDAU_TRY(is_complete, index.collect({.begin = from, .end = end, .segment_end = end_of(i)}, found));
        if (is_complete) break;
    }
    return {};
}

Result<> Log::restart_at(const LogState& state, Timestamp now) {
    if (failure_) return std::unexpected(*failure_);
    MOLDAU_ASSERT(state.end > log_end_ && state.epochs.earliest());
    if (segments_.size() > 1 || size_bytes() > 0 || flush_in_flight() || truncation_unsynced_ || has_journal_entries_)
        return fail(Errc::would_block, "the replica has not released its segments yet");
    ProducerState producers;
    MOLDAU_CHECK(producers.decode_snapshot(state.producer_snapshot, state.end));
    if (state.epochs.latest_epoch() < config_.foreign_end) producers.make_foreign();
    settled_ = false;
    epochs_dirty_ = directory_dirty_ = true;
    mark_as_tiered(disk_, directory_);
    // A start drops snapshots and epochs after the log's end, so only the rename decides.
    const std::string snapshot = snapshots_.path_of(state.end);
    auto segment = std::make_unique<Segment>(disk_, directory_, state.end, now);
    Result<> done = runtime::replace_file(disk_, snapshot, producers.encode_snapshot());
    if (done)
        done = runtime::write_atomically(disk_, path_of(LeaderEpochCache::file_name), bytes_of(state.epochs.encode()));
    if (done) done = disk_.rename(active().path(suffix::log), segment->path(suffix::log));
    if (!done) {
        static_cast<void>(runtime::remove_if_exists(disk_, snapshot));
        return not_done(std::move(done).error());
    }
    done = active().remove();
    if (done) done = snapshots_.remove_after(no_offset, directory_dirty_);
    if (done) done = disk_.sync_directory(directory_);
    if (!done) return broken(std::move(done).error());
    ++truncations_;
    segment->reset_indexes();
    segment->join(open_files_);
    segments_.back() = std::move(segment);
    snapshots_.on_found(state.end);
    snapshots_.on_synced(state.end);
    log_start_ = std::max(log_start_, state.epochs.earliest()->start_offset);
    log_end_ = durable_end_ = recovery_point_ = state.end;
    first_dirty_ = no_offset;
    epochs_ = state.epochs;
    epochs_dirty_ = epochs_.truncate_from_start(log_start_);
    producers_ = std::move(producers);
    producers_.on_recovered(now, config_.producer_id_expiration_ms);
    set_deleted_transactions_aside();
    return {};
}

}  // namespace moldau::storage
