#pragma once
// Compresses and decompresses the blocks of Avro's container files. Pure.

#include <string_view>

#include <moldau/base/bytes.h>
#include <moldau/base/result.h>

namespace moldau::iceberg {

inline constexpr std::string_view avro_magic = "Obj\x01";
inline constexpr std::size_t sync_marker_bytes = 16;
inline constexpr std::size_t max_block_bytes = 64 << 20;

Bytes deflate_block(ByteView block);

/// Knows null, deflate, snappy and zstandard; Errc::unsupported for others. Errc::corrupt if the block is damaged or
/// holds more than max_block_bytes.
Result<Bytes> decompress_block(std::string_view codec, ByteView block);

}  // namespace moldau::iceberg
