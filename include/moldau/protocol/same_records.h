#pragma once

#include <moldau/protocol/compression.h>
#include <moldau/protocol/record_batch.h>

namespace moldau::protocol {

/// Whether both batches have the same keys, values and headers. Timestamps do not count, because some clients stamp
/// each retry. Batches whose bytes differ count as different if they are damaged or hold more than 32 MiB.
bool have_same_records(const BatchView& first, const BatchView& second, Decompressor& decompressor);

}  // namespace moldau::protocol
