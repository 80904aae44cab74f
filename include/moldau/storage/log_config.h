#pragma once
// The settings of one log: Kafka's topic keys, with Kafka's defaults. A plain value; the log keeps a copy.

#include <cstdint>

#include <moldau/base/ids.h>

namespace moldau::storage {

/// The tiering mode of a log (ADR 0020).
enum class Tiering : std::uint8_t {
    none,
    copying,
    frozen,  ///< remote.log.copy.disable: its copies are read and expire, but it gets no more
    ending,  ///< the tiering is turned off, but the log may start before the first segment until other replicas agree
    ended,   ///< remote.log.delete.on.disable: its copies are deleted
};

/// Returns true if the log may start before its first segment.
constexpr bool has_remote_part(Tiering tiering) {
    return tiering == Tiering::copying || tiering == Tiering::frozen || tiering == Tiering::ending;
}

struct LogConfig {
    std::int32_t segment_bytes = 1 << 30;                 ///< segment.bytes
    std::int64_t segment_ms = 7 * 86'400'000LL;           ///< segment.ms
    std::int64_t segment_jitter_ms = 0;                   ///< segment.jitter.ms
    std::int32_t segment_index_bytes = 10 << 20;          ///< segment.index.bytes
    std::int32_t index_interval_bytes = 4096;             ///< index.interval.bytes
    std::int64_t retention_ms = 7 * 86'400'000LL;         ///< retention.ms, −1: for ever
    std::int64_t retention_bytes = -1;                    ///< retention.bytes, −1: no bound
    std::int64_t file_delete_delay_ms = 60'000;           ///< file.delete.delay.ms
    bool cleanup_delete = true;                           ///< cleanup.policy has delete
    bool cleanup_compact = false;                         ///< cleanup.policy has compact
    double min_cleanable_dirty_ratio = 0.5;               ///< min.cleanable.dirty.ratio
    std::int64_t min_compaction_lag_ms = 0;               ///< min.compaction.lag.ms
    std::int64_t max_compaction_lag_ms = INT64_MAX;       ///< max.compaction.lag.ms
    std::int64_t delete_retention_ms = 86'400'000;        ///< delete.retention.ms, of tombstones
    std::int64_t producer_id_expiration_ms = 86'400'000;  ///< producer.id.expiration.ms, of the broker
    std::int64_t write_back_bytes = 4 << 20;              ///< our own: writeback to the device begins after so many
    LeaderEpoch foreign_end{0};  ///< batches of earlier epochs were copied from another cluster
    Tiering tiering = Tiering::none;
    bool has_remote_storage = false;          ///< of the node
    std::int64_t local_retention_ms = -1;     ///< local.retention.ms, −1: for ever
    std::int64_t local_retention_bytes = -1;  ///< local.retention.bytes, −1: no bound
    std::int64_t copy_lag_ms = 0;             ///< remote.copy.lag.ms, −1: no bound
    std::int64_t copy_lag_bytes = -1;         ///< remote.copy.lag.bytes, −1: no bound
    bool has_table = false;                   ///< moldau.table.mode is not off
    Offset table_end{0};                      ///< the table has the records before it; see Log::set_table_end()

    /// Returns the offset from which retention.ms and compaction spare the records.
    Offset held_from() const { return has_table ? table_end : Offset(INT64_MAX); }

    /// Limits that a test reaches within a few records.
    static LogConfig tiny() {
        LogConfig config;
        config.segment_bytes = 1024;
        config.index_interval_bytes = 100;
        config.segment_index_bytes = 120;
        config.write_back_bytes = 512;
        return config;
    }
};

}  // namespace moldau::storage
