#pragma once

#include <moldau/protocol/compression.h>
#include <moldau/protocol/record_batch.h>

namespace moldau::protocol {

/// Whether each record of `stored` has the key, value and headers of the record at its place in `sent`. Compaction may
/// have removed others. Timestamps do not count, because some clients stamp each retry. Batches whose bytes differ
/// count as different if they are damaged or hold more than 32 MiB.
bool has_records_of(const BatchView& sent, const BatchView& stored, Decompressor& decompressor);

}  // namespace moldau::protocol
