#pragma once
// Repairs the segments of a partition on a stopped node. Batches without records take the place of lost offsets, so the
// log keeps its start, its end and all checkpoints, and no offset is used twice. Waits for the device.
//
// Each segment is replaced by the steps of a compaction (ADR 0008), which a start of Moldau or Apache Kafka completes.
// So an interrupted repair leaves each segment either as it was or repaired, and can be repeated.

#include <cstdint>
#include <string>
#include <vector>

#include <moldau/storage/log.h>

namespace moldau::storage {

/// A transaction whose marker is among the lost offsets, and which no index lists as aborted.
struct LostEnd {
    ProducerId producer_id;
    ProducerEpoch producer_epoch;
    Offset first_offset;
    bool commits = false;  ///< false: the index is lost too, so its outcome is unknown
};

/// Bytes that hold no intact batch, or offsets for which there are no bytes, or both.
struct SegmentDamage {
    std::uint64_t position = 0;
    std::uint64_t size_bytes = 0;
    Offset first{0};  ///< of the lost offsets
    Offset end{0};    ///< exclusive
    std::string cause{};
    std::vector<LostEnd> lost_ends{};
    ProducerId marker_of = no_producer_id;  ///< if the damaged bytes begin like a marker
};

struct DamagedSegment {
    Offset base{0};
    bool is_missing = false;
    std::vector<SegmentDamage> damage{};  ///< in the order of the positions
};

struct LogDamage {
    std::vector<DamagedSegment> segments{};
    bool is_incomplete = false;     ///< a damaged journal may have held records from `end` on
    bool has_transactions = false;  ///< a transaction was open where offsets are lost
    Offset end{0};
    bool drops_segments = false;  ///< a start removes those after `end`, because no checkpoint names their records

    bool is_empty() const { return segments.empty() && !is_incomplete; }
};

/// Reads every batch of the log. It changes files only to complete an interrupted replacement of segments. Requires:
/// the directory's journal is replayed.
Result<LogDamage> find_log_damage(const LogOptions& options);

/// Copies the damaged bytes to files named `damaged-*` in the partition's directory, and replaces their segments.
/// Requires: `damage` was found with the same options.
Result<> repair_log(const LogOptions& options, const LogDamage& damage);

/// Keeps the log offline at the next start, so that the broker copies it from a replica that is in sync.
Result<> mark_log_incomplete(const LogOptions& options);

}  // namespace moldau::storage
