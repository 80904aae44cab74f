// Rebuilding the producers' state from snapshots and batches.

#include <moldau/storage/log.h>
#include <moldau/storage/log_names.h>

#include "first_epochs.h"
#include "segment.h"

namespace moldau::storage {

using protocol::BatchView;

Result<> Log::rebuild_producers(Timestamp now, bool replay_without_snapshot, Offset indexed_end) {
    // The replay enters what the transaction indexes lack.
    MOLDAU_CHECK(snapshots_.remove_after(std::min(log_end_, indexed_end), directory_dirty_));
    // DeleteRecords moves the log's start past records whose producers may still send them again.
    producers_.clear(segments_.front()->base());
    const bool had_snapshot = !snapshots_.offsets().empty();
    MOLDAU_TRY(loaded, snapshots_.load_newest(producers_, segments_.front()->base(), directory_dirty_));
    // Apache Kafka scans nothing either after a clean shutdown that left no snapshot.
    if (loaded || had_snapshot || replay_without_snapshot) MOLDAU_CHECK(replay_producers(producers_.end_offset()));
    producers_.set_end_offset(log_end_);
    producers_.on_recovered(now, config_.producer_id_expiration_ms);
    set_deleted_transactions_aside();
    return {};
}

void Log::set_config(const LogConfig& config) {
    if (has_remote_part(config.tiering) && !has_remote_part(config_.tiering))
        epochs_dirty_ |= restore_first_epochs(epochs_, segments_, log_start_, scratch_);
    const Offset table_end = config_.has_table ? config_.table_end : Offset(0);
    config_ = config;
    config_.table_end = table_end;
    // Another replica may still have the records before the first segment, so the leader decides where the log starts.
    if (!has_remote_part(config_.tiering) && config_.has_remote_storage && log_start_ < first_segment_base())
        config_.tiering = Tiering::ending;
    if (!has_remote_part(config_.tiering)) static_cast<void>(advance_log_start(first_segment_base()));
    set_deleted_transactions_aside();
}

// A log without a mirror keeps them, as in Apache Kafka, because its coordinator ends each transaction.
void Log::set_deleted_transactions_aside() {
    if (config_.foreign_end > LeaderEpoch(0)) producers_.set_deleted_transactions_aside(log_start_);
}

Offset Log::last_stable_offset(Offset high_watermark) const {
    const Offset first = producers_.first_unstable_offset().value_or(high_watermark);
    // What a transaction wrote may be deleted while it is open.
    return std::min(high_watermark, std::max(first, log_start_));
}

Result<> Log::replay_producers(Offset from) {
    if (from >= log_end_) return {};
    for (std::size_t i = segment_index_of(from); i < segments_.size(); ++i) {
        Segment& segment = *segments_[i];
        if (segment.size_bytes() == 0) continue;
        MOLDAU_CHECK(replay_segment(segment, from, producers_));
        if (&segment != &active() && !segment.dirty) segment.release_files();
    }
    return {};
}

Result<> Log::replay_segment(Segment& segment, Offset from, ProducerState& producers) {
    MOLDAU_TRY(first, segment.find(from, scratch_));
    if (!first) return {};
    MOLDAU_TRY(file, segment.file());
    BatchScanner scanner(*file, first->position, segment.size_bytes(), BatchScanner::Depth::headers, scratch_);
    Bytes whole;
    while (scanner.next()) {
        BatchView batch = scanner.batch();
        if (batch.is_control() && batch.has_producer_id()) {
            whole.resize(scanner.size_bytes());
            MOLDAU_TRY(read, file->read_at(whole, scanner.position()));
            if (read != whole.size()) return fail(Errc::corrupt, segment.path(suffix::log) + " became shorter");
            batch = BatchView(whole);
        }
        const auto completed = producers.apply(batch, batch.max_timestamp(), config_.foreign_end);
        if (!completed || !completed->aborted) continue;
        MOLDAU_TRY(is_missing, segment.transaction_index().ends_before(completed->last_offset));
        if (!is_missing) continue;
        MOLDAU_CHECK(segment.transaction_index().append(*completed));
        segment.transactions_dirty = directory_dirty_ = true;
    }
    if (scanner.status()) return {};
    return segment.damage_at(scanner.next_position(), scanner.status().error());
}

}  // namespace moldau::storage
