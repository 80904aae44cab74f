#pragma once
// Where a saved tail is, and whether the operator must look at it (docs/internals/formats/saved-tails.md).

#include <string>
#include <string_view>

#include <moldau/storage/saved_tail.h>

namespace moldau::storage {

std::string tail_path(const std::string& directory, std::string_view id);

/// Returns whether health and the metrics count the tail. They leave out the unsynced batches of a power cut.
inline bool is_reported(const SavedTail& tail) {
    return tail.first == no_offset || tail.high_watermark > tail.first;
}

}  // namespace moldau::storage
