// The decoder of gzip must judge each input as zlib does, with which consumers read it.

#include <bit>
#include <libdeflate.h>
#include <optional>

#include <zlib.h>

#include <moldau/base/assert.h>
#include <moldau/protocol/compression.h>

namespace {

using moldau::Bytes;
using moldau::ByteView;

constexpr std::size_t max_bytes = 256 << 10;
constexpr std::size_t header_bytes = 10;

/// Reads all members, and ignores what follows them.
std::optional<Bytes> inflate_by_zlib(Bytes input) {
    static Bytes output(max_bytes + 1);
    z_stream stream{};
    MOLDAU_ASSERT(inflateInit2(&stream, 15 + 16) == Z_OK);
    stream.next_in = input.data();
    stream.avail_in = static_cast<unsigned>(input.size());
    stream.next_out = output.data();
    stream.avail_out = static_cast<unsigned>(output.size());
    int status = inflate(&stream, Z_FINISH);
    while (status == Z_STREAM_END && stream.avail_in >= 2 && stream.next_in[0] == 0x1f && stream.next_in[1] == 0x8b) {
        inflateReset(&stream);
        status = inflate(&stream, Z_FINISH);
    }
    inflateEnd(&stream);
    if (status != Z_STREAM_END || stream.avail_out == 0) return std::nullopt;
    return Bytes(output.data(), stream.next_out);
}

/// Gives the input the trailer that libdeflate expects. Otherwise the checksum would hide nearly all its leniency.
void correct_trailer(Bytes& input) {
    static libdeflate_decompressor* const decoder = libdeflate_alloc_decompressor();
    static Bytes output(max_bytes);
    std::size_t used = 0;
    std::size_t size = 0;
    if (input.size() <= header_bytes ||
        libdeflate_deflate_decompress_ex(decoder, &input[header_bytes], input.size() - header_bytes, output.data(),
                                         output.size(), &used, &size) != LIBDEFLATE_SUCCESS)
        return;
    input.resize(header_bytes + used + 8);
    moldau::store_big_endian(&input[header_bytes + used], std::byteswap(libdeflate_crc32(0, output.data(), size)));
    moldau::store_big_endian(&input[header_bytes + used + 4], std::byteswap(static_cast<std::uint32_t>(size)));
}

void compare(const Bytes& input) {
    static moldau::protocol::Decompressor decompressor;
    const auto ours = decompressor.decompress(moldau::protocol::Codec::gzip, input, max_bytes);
    const std::optional<Bytes> expected = inflate_by_zlib(input);
    MOLDAU_ASSERT(ours.has_value() == expected.has_value());
    MOLDAU_ASSERT(!expected || std::ranges::equal(*ours, *expected));
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
    const ByteView bytes(data, size);
    Bytes input(bytes.begin(), bytes.end());
    compare(input);
    correct_trailer(input);
    compare(input);
    return 0;
}
