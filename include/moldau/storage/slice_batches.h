#pragma once
// Lists the headers of the batches in a slice, for readers that hand out single batches. Any thread.

#include <cstdint>
#include <vector>

#include <moldau/base/result.h>
#include <moldau/storage/log.h>

namespace moldau::storage {

struct SliceBatch {
    Offset first;
    Offset end;
    std::uint64_t position = 0;
    std::uint32_t size_bytes = 0;
    ProducerId transaction = no_producer_id;  ///< the producer, if the batch is part of a transaction
    bool is_control = false;
    bool is_empty = false;  ///< compaction has removed all of its records
};

/// Returns the whole batches at the front of `slice`, until they have `min_offsets` offsets from `from` on. A message
/// of format v0 or v1 does not tell its first offset, so it begins where its predecessor ends. May wait for the device.
/// Errors: corrupt or io if there is not even one. Requires: the slice is not empty and needs no check.
Result<std::vector<SliceBatch>> list_batches(const LogSlice& slice, Offset from, std::int64_t min_offsets);

}  // namespace moldau::storage
