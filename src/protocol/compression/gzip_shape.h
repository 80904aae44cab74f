#pragma once
// Finds the gzip members that libdeflate may decode in place of zlib.
//
// Consumers decode with zlib, so the broker must reject all that zlib rejects. libdeflate is more lenient: it ignores
// the header's checksum, and accepts reserved symbols, unassigned codewords and too many code lengths. None of these
// can occur in a single block with its own, complete codes. That is how zlib writes batches of up to about 60 KB.

#include <moldau/base/bytes.h>

namespace moldau::protocol {

/// Returns whether `input` begins with a header without options, followed by such a final block.
bool is_plain_gzip(ByteView input);

}  // namespace moldau::protocol
