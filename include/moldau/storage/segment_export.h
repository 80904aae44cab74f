#pragma once
// A closed segment for upload, and the state from which a replica restarts after remote records.

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include <moldau/runtime/disk.h>
#include <moldau/storage/leader_epoch_cache.h>

namespace moldau::storage {

/// The state that a replica needs to go on at `end` without the records before it.
struct LogState {
    Offset end;
    LeaderEpochCache epochs;  ///< from the log start to `end`
    Bytes producer_snapshot;
};

/// A closed segment. It may be read on any thread, but counts only if the log has not been truncated meanwhile.
struct SegmentExport {
    Offset start;
    LogState state;
    Timestamp max_timestamp;
    std::uint64_t size_bytes = 0;
    std::shared_ptr<const runtime::File> file;
    std::string stem;  ///< the path of its files, without their suffixes
    std::uint64_t transaction_index_bytes = 0;

    /// Checks the order and the CRCs of all batches. Waits for the device. Errors: corrupt; io.
    Result<> verify() const;
};

}  // namespace moldau::storage
