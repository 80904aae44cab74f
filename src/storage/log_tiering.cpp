#include <algorithm>

#include <fmt/format.h>

#include <moldau/base/assert.h>
#include <moldau/storage/log.h>
#include <moldau/storage/log_names.h>

#include "retention_scan.h"
#include "segment.h"

namespace moldau::storage {

// The topic's settings may no longer say that it was tiered when the log is opened again. A full disk must not prevent
// a release, so a failure is ignored. The caller syncs the directory.
void LogTiering::mark_directory() {
    static_cast<void>(files_.disk.open(files_.path_of(tiered_file_name), runtime::OpenMode::create));
}

LogTiering::LogTiering(const Log& log, LogFiles& files) : log_(log), files_(files) {}

LogTiering::~LogTiering() = default;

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

Result<bool> LogTiering::is_idle_for_too_long(Timestamp now) const {
    Segment& segment = files_.active();
    if (segment.size_bytes() == 0) return false;
    // The records of a backfill are old when they arrive, and a timestamp in the future gives no age.
    const std::int64_t idle_ms = now - segment.modified_at;
    const std::int64_t age_ms =
        std::min(std::max(segment.waited_for_roll(now, now), idle_ms), now - segment.opened_at());
    return age_ms > log_.config().segment_ms ||
           (log_.config().local_retention_ms >= 0 && idle_ms > log_.config().local_retention_ms);
}

Result<std::optional<SegmentExport>> LogTiering::export_segment(Offset offset, Offset stable_end, Timestamp now) {
    const std::size_t index = files_.index_of(offset);
    const Offset end = files_.end_of(index, log_.log_end());
    if (index + 1 == files_.segments.size() || end > std::min(stable_end, log_.recovery_point()) ||
        log_.compaction.is_replacing())
        return std::nullopt;
    Segment& segment = *files_.segments[index];
    MOLDAU_CHECK(segment.confirm_largest_timestamp(files_.scratch));
    MOLDAU_TRY(newest, segment.retention_timestamp());
    const bool is_due =
        (log_.config().copy_lag_ms < 0 && log_.config().copy_lag_bytes < 0) || log_.config().copy_lag_ms == 0 ||
        (log_.config().copy_lag_ms > 0 && now - std::min(newest, segment.modified_at) >= log_.config().copy_lag_ms) ||
        (log_.config().copy_lag_bytes >= 0 &&
         std::cmp_greater_equal(files_.bytes_from(end), log_.config().copy_lag_bytes));
    if (!is_due) return std::nullopt;
    if (!log_.epochs().epoch_of(std::max(segment.base(), log_.log_start())))
        return fail(Errc::unsupported, fmt::format("{} has records without a leader epoch: they are damaged, or of "
                                                   "Kafka before 0.11. Trim the topic past them",
                                                   segment.path(suffix::log)));
    MOLDAU_CHECK(segment.transaction_index().complete());
    MOLDAU_TRY(snapshot, snapshot_at_segment(index + 1));
    MOLDAU_TRY(file, segment.file());
    LogState state{end, log_.epochs(), std::move(snapshot)};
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
Result<Bytes> LogTiering::snapshot_at_segment(std::size_t index) {
    ProducerState producers;
    producers.clear(files_.segments.front()->base());
    std::size_t next = index;
    for (;; --next) {
        const Offset base = files_.segments[next]->base();
        Result<Bytes> content = runtime::read_whole(files_.disk, files_.snapshots.path_of(base));
        if (!content && content.error().code != Errc::not_found) return content;
        const bool is_intact = content && producers.decode_snapshot(*content, base);
        if (is_intact && next == index) return content;
        if (is_intact || next == 0) break;
    }
    const Offset end = files_.segments[index]->base();
    // A checkpoint may be writing this very file.
    if (log_.flush_in_flight() && index + 1 == files_.segments.size() && files_.snapshots.offsets().contains(end))
        return fail(Errc::would_block, "a flush is in flight");
    for (; next < index; ++next)
        MOLDAU_CHECK(files_.replay_segment(*files_.segments[next], files_.segments[next]->base(), producers,
                                           log_.config().foreign_end));
    files_.snapshots.remove(end);
    MOLDAU_CHECK(files_.snapshots.write(producers, end, files_.directory_dirty));
    return producers.encode_snapshot();
}

Result<Offset> LogTiering::locally_expired_end(Timestamp now) const {
    LogConfig local = log_.config();
    local.cleanup_delete = true;
    local.has_table = false;  // it reads remote segments too
    local.retention_ms = log_.config().local_retention_ms;
    local.retention_bytes = log_.config().local_retention_bytes;
    const RetentionScan scan(local, files_.segments, log_.log_start(), log_.log_end(), files_.scratch);
    MOLDAU_TRY(expired, scan.list_expired(now, std::min(files_.active_segment_base(), log_.recovery_point()),
                                          AgeBy::records_or_file));
    return files_.segments[std::min(expired.count, files_.segments.size() - 1)]->base();
}

Result<std::optional<Expiry>> LogTiering::prepare_release(Offset end) {
    if (files_.failure) return std::unexpected(*files_.failure);
    if (files_.segments.size() == 1 || files_.segments[1]->base() > std::min(end, log_.recovery_point()) ||
        log_.compaction.is_replacing() || log_.has_unsynced_truncation())
        return std::nullopt;
    // Recovery and truncation replay the producers from the first segment on.
    MOLDAU_CHECK(snapshot_at_segment(1));
    mark_directory();
    const Offset start = files_.segments[1]->base();
    return Expiry{.new_start = start,
                  .snapshot_at = start,
                  .snapshot_path = files_.snapshots.path_of(start),
                  .directory = files_.directory};
}

// The indexes stay until the rename is durable. Otherwise the segment could return without its aborted transactions.
Result<> LogTiering::begin_release(const Expiry& prepared) {
    MOLDAU_ASSERT(!released_ && files_.segments.size() > 1 && files_.segments[1]->base() == prepared.new_start);
    const std::string path = files_.segments.front()->path(suffix::log);
    MOLDAU_CHECK(files_.disk.rename(path, fmt::format("{}{}", path, suffix::deleted)));
    files_.snapshots.on_synced(prepared.snapshot_at);
    released_ = std::move(files_.segments.front());
    released_->release_files();
    released_->join(nullptr);
    files_.segments.erase(files_.segments.begin());
    files_.settled = false;
    files_.directory_dirty = true;
    return {};
}

std::vector<std::string> LogTiering::finish_release() {
    if (!released_) return {};
    const std::unique_ptr<Segment> segment = std::move(released_);
    std::vector<std::string> files{fmt::format("{}{}", segment->path(suffix::log), suffix::deleted)};
    // After a truncation the names may belong to a new segment. A start removes indexes without a segment.
    if (segment->base() >= files_.segments.front()->base()) return files;
    static_cast<void>(segment->mark_deleted(files));
    files_.snapshots.remove(segment->base());
    return files;
}

Result<> LogTiering::collect_aborted(Offset from, Offset end, std::vector<AbortedTransaction>& found) const {
    for (std::size_t i = 0; i < files_.segments.size(); ++i) {
        TransactionIndex& index = files_.segments[i]->transaction_index();
        if (index.is_empty()) continue;
        MOLDAU_TRY(is_complete,
                   index.collect({.begin = from, .end = end, .segment_end = files_.end_of(i, log_.log_end())}, found));
        if (is_complete) break;
    }
    return {};
}

void LogTiering::check_invariants() const {
    MOLDAU_ASSERT(files_.first_segment_base() <= log_.log_start() || has_remote_part(log_.config().tiering));
}

}  // namespace moldau::storage
