#include "avro_codecs.h"

#include <algorithm>
#include <memory>

#include <fmt/format.h>
#include <snappy.h>
#include <zlib.h>
#include <zstd.h>

#include <moldau/base/assert.h>

namespace moldau::iceberg {
namespace {

constexpr int raw_deflate_window = -15;

/// Doubles the room for output. Returns false at the limit.
bool grow(Bytes& output) {
    if (output.size() >= max_block_bytes) return false;
    output.resize(std::clamp<std::size_t>(2 * output.size(), 16 << 10, max_block_bytes));
    return true;
}

bool inflate_block(ByteView block, Bytes& output) {
    z_stream stream{};
    if (inflateInit2(&stream, raw_deflate_window) != Z_OK) return false;
    stream.next_in = const_cast<Bytef*>(block.data());
    stream.avail_in = static_cast<uInt>(block.size());
    int status = Z_OK;
    while (status == Z_OK && (stream.total_out < output.size() || grow(output))) {
        stream.next_out = output.data() + stream.total_out;
        stream.avail_out = static_cast<uInt>(output.size() - stream.total_out);
        status = inflate(&stream, Z_NO_FLUSH);
    }
    output.resize(stream.total_out);
    inflateEnd(&stream);
    return status == Z_STREAM_END;
}

/// The CRC-32 of the output follows the compressed bytes.
bool unsnappy_block(ByteView block, Bytes& output) {
    if (block.size() < 4) return false;
    const std::string_view input = text_of(block.first(block.size() - 4));
    std::size_t size = 0;
    if (!snappy::GetUncompressedLength(input.data(), input.size(), &size) || size > max_block_bytes) return false;
    output.resize(size);
    return snappy::RawUncompress(input.data(), input.size(), reinterpret_cast<char*>(output.data())) &&
           crc32_z(0, output.data(), size) == load_big_endian<std::uint32_t>(block.last(4).data());
}

bool unzstd_block(ByteView block, Bytes& output) {
    const std::unique_ptr<ZSTD_DCtx, decltype(&ZSTD_freeDCtx)> context(ZSTD_createDCtx(), &ZSTD_freeDCtx);
    ZSTD_inBuffer input{block.data(), block.size(), 0};
    for (std::size_t size = 0; context != nullptr && (size < output.size() || grow(output));) {
        ZSTD_outBuffer room{output.data(), output.size(), size};
        const std::size_t missing = ZSTD_decompressStream(context.get(), &room, &input);
        if (ZSTD_isError(missing) != 0) return false;
        size = room.pos;
        if (input.pos == input.size && (missing == 0 || size < output.size())) {
            output.resize(size);
            return missing == 0;
        }
    }
    return false;
}

}  // namespace

Bytes deflate_block(ByteView block) {
    z_stream stream{};
    int status = deflateInit2(&stream, Z_DEFAULT_COMPRESSION, Z_DEFLATED, raw_deflate_window, 8, Z_DEFAULT_STRATEGY);
    MOLDAU_ASSERT(status == Z_OK);
    Bytes output(deflateBound(&stream, block.size()));
    stream.next_in = const_cast<Bytef*>(block.data());
    stream.avail_in = static_cast<uInt>(block.size());
    stream.next_out = output.data();
    stream.avail_out = static_cast<uInt>(output.size());
    status = deflate(&stream, Z_FINISH);
    MOLDAU_ASSERT(status == Z_STREAM_END);
    output.resize(stream.total_out);
    deflateEnd(&stream);
    return output;
}

Result<Bytes> decompress_block(std::string_view codec, ByteView block) {
    if (codec == "null") return Bytes(block.begin(), block.end());
    const auto decompress = codec == "deflate"     ? inflate_block
                            : codec == "snappy"    ? unsnappy_block
                            : codec == "zstandard" ? unzstd_block
                                                   : nullptr;
    if (decompress == nullptr)
        return fail(Errc::unsupported, fmt::format("the Avro codec {:?} is not read; rewrite the table's manifests "
                                                   "with gzip, snappy or zstd",
                                                   codec));
    Bytes output;
    if (block.size() > max_block_bytes || !decompress(block, output))
        return fail(Errc::corrupt,
                    fmt::format("a {} block is damaged or holds more than {} bytes", codec, max_block_bytes));
    return output;
}

}  // namespace moldau::iceberg
