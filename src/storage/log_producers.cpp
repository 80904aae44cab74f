// Rebuilding the producers' state from snapshots and batches.

#include <moldau/storage/log.h>

#include "first_epochs.h"
#include "segment.h"

namespace moldau::storage {

Result<> Log::rebuild_producers(Timestamp now, bool replay_without_snapshot, Offset indexed_end) {
    // The replay enters what the transaction indexes lack.
    MOLDAU_CHECK(files_.snapshots.remove_after(std::min(log_end_, indexed_end), files_.directory_dirty));
    // DeleteRecords moves the log's start past records whose producers may still send them again.
    producers_.clear(files_.segments.front()->base());
    const bool had_snapshot = !files_.snapshots.offsets().empty();
    MOLDAU_TRY(loaded,
               files_.snapshots.load_newest(producers_, files_.segments.front()->base(), files_.directory_dirty));
    // Apache Kafka scans nothing either after a clean shutdown that left no snapshot.
    if (loaded || had_snapshot || replay_without_snapshot) MOLDAU_CHECK(replay_producers(producers_.end_offset()));
    producers_.set_end_offset(log_end_);
    producers_.on_recovered(now, config_.producer_id_expiration_ms);
    set_deleted_transactions_aside();
    return {};
}

void Log::set_config(const LogConfig& config) {
    write_gathered();  // the topic may no longer wait for flushes
    if (has_remote_part(config.tiering) && !has_remote_part(config_.tiering))
        epochs_dirty_ |= restore_first_epochs(epochs_, files_.segments, log_start_, files_.scratch);
    const Offset table_end = config_.has_table ? config_.table_end : Offset(0);
    config_ = config;
    config_.table_end = table_end;
    // Another replica may still have the records before the first segment, so the leader decides where the log starts.
    if (!has_remote_part(config_.tiering) && config_.has_remote_storage && log_start_ < files_.first_segment_base())
        config_.tiering = Tiering::ending;
    if (!has_remote_part(config_.tiering)) static_cast<void>(advance_log_start(files_.first_segment_base()));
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
    for (std::size_t i = files_.index_of(from); i < files_.segments.size(); ++i) {
        Segment& segment = *files_.segments[i];
        if (segment.size_bytes() == 0) continue;
        MOLDAU_CHECK(files_.replay_segment(segment, from, producers_, config_.foreign_end));
        if (&segment != &active() && !segment.dirty) segment.release_files();
    }
    return {};
}

}  // namespace moldau::storage
