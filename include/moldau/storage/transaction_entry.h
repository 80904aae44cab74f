#pragma once
// One entry of an index of aborted transactions (docs/internals/formats/transaction-index.md). Pure.

#include <optional>

#include <moldau/storage/producer_state.h>

namespace moldau::storage {

inline constexpr std::size_t transaction_entry_bytes = 34;

/// Reads the entry at the front of `entries`. Returns `nullopt` if it is cut, or cannot follow a marker at `before` in
/// a segment that ends at `segment_end`.
std::optional<CompletedTransaction> parse_transaction_entry(ByteView entries, Offset before, Offset segment_end);

}  // namespace moldau::storage
