#pragma once

#include <cstdint>

#include <moldau/protocol/compression.h>
#include <moldau/protocol/record_batch.h>

namespace moldau::protocol {

/// Identifies the bytes after a batch's header. It has 63 bits, and is stored in producer snapshots.
enum class RecordsChecksum : std::uint64_t { unknown = 0 };

/// Reads only the header. Returns `unknown` if compaction has rewritten the batch.
RecordsChecksum records_checksum(const BatchView& batch);

/// Whether `batch` has the records that `checksum` was taken from. Its header may differ.
bool has_checksum(const BatchView& batch, RecordsChecksum checksum);

/// Whether `batch` has the header that `checksum` was taken from, once `max_timestamp` is in it.
bool has_header(const BatchView& batch, RecordsChecksum checksum, Timestamp max_timestamp);

/// Whether each record of `stored` has the key, value and headers of the record at its place in `sent`. Timestamps
/// count only if compaction has removed other records, because some clients stamp each retry. Batches whose bytes
/// differ count as different if they are damaged or hold more than 32 MiB.
bool has_records_of(const BatchView& sent, const BatchView& stored, Decompressor& decompressor);

}  // namespace moldau::protocol
