#include <algorithm>
#include <utility>

#include <moldau/base/log.h>
#include <moldau/metrics/shard_metrics.h>
#include <moldau/replication/partition.h>

namespace moldau::replication {

/// Segments that retention deletes before others have their turn on the shard.
constexpr std::size_t deleted_in_one_turn = 32;

Result<std::optional<storage::Expiry>> PartitionUpkeep::find_expired() {
    // A restore compares the log with its backup before it opens the topic.
    if (partition_.is_closed() || partition_.is_adopting()) return std::nullopt;
    const Timestamp now = tools_.shard.clock().wall_time();
    log_.retention.remove_expired_producers(now);
    guards_.remove_expired(now, log_.config().producer_id_expiration_ms);
    gaps_.remove_expired(tools_.shard.now());
    auto due = log_.retention.find_expired(now, partition_.high_watermark());
    if (due || is_shortage(due.error())) return due;
    log::error("retention of {}-{}: {}", log_.name().topic, log_.name().partition, due.error().message);
    if (log_.failure()) events_.on_durable();
    return due;
}

void PartitionUpkeep::let_go(const storage::Expiry& expiry) {
    if (partition_.is_closed()) return;
    log_.retention.let_go(expiry);
    events_.on_log_start();
}

std::vector<std::string> PartitionUpkeep::delete_expired() {
    // The directory of a closed partition may be gone, or another's by now.
    if (partition_.is_closed()) return {};
    const std::size_t segments = log_.files().segment_count();
    const std::uint64_t bytes = log_.size_bytes();
    auto deleted = log_.retention.delete_expired(deleted_in_one_turn);
    tools_.shard.metrics().retention_segments.add(segments - log_.files().segment_count());
    tools_.shard.metrics().retention_bytes.add(bytes - log_.size_bytes());
    if (deleted) return std::move(*deleted);
    log::error("retention of {}-{}: {}", log_.name().topic, log_.name().partition, deleted.error().message);
    return {};
}

Result<std::optional<storage::Cleanable>> PartitionUpkeep::find_cleanable() {
    if (partition_.is_closed()) return std::nullopt;
    return log_.compaction.find_cleanable(tools_.shard.clock().wall_time(), partition_.high_watermark());
}

std::optional<NotedOffsets> PartitionUpkeep::take_noted_offsets(bool again) {
    Offset log_start = log_.log_start();
    // A start behind what is on disk would not be believed after a power cut.
    if (noted_.log_start != no_offset) log_start = std::min(log_start, std::max(log_.durable_end(), noted_.log_start));
    NotedOffsets now{.recovery_point = log_.recovery_point(),
                     .log_start = log_start,
                     .first_dirty = log_.compaction.first_dirty(),
                     .high_watermark = std::min(partition_.high_watermark(), log_.durable_end())};
    // The only segment may be new, and missing after a power cut.
    if (log_.has_unsynced_truncation() && log_.size_bytes() == 0) now.recovery_point = now.high_watermark = Offset(0);
    if (std::exchange(noted_, now) == now && !again) return std::nullopt;
    return now;
}

bool PartitionUpkeep::flush_up_to(Offset end) {
    if (log_.failure() || log_.durable_end() >= std::min(end, log_.log_end())) return true;
    if (!log_.flush_in_flight()) tools_.flusher.flush_now(log_);
    return false;
}

void PartitionUpkeep::hold_for_table(Offset end) {
    if (partition_.is_open()) log_.set_table_end(end);
}

}  // namespace moldau::replication
