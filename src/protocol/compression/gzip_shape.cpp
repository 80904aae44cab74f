#include "compression/gzip_shape.h"

#include <algorithm>
#include <array>
#include <optional>

namespace moldau::protocol {
namespace {

// RFC 1952 and RFC 1951, section 3.2.7.
constexpr std::array<std::uint8_t, 4> plain_gzip_start = {0x1f, 0x8b, 8, 0};
constexpr std::size_t gzip_header_bytes = 10;
constexpr unsigned final_dynamic_block = 0b101;
constexpr unsigned max_literal_codes = 286;
constexpr unsigned max_distance_codes = 30;
constexpr unsigned max_code_bits = 15;
constexpr unsigned max_length_code_bits = 7;
constexpr std::array<std::uint8_t, 19> length_code_order = {16, 17, 18, 0, 8,  7, 9,  6, 10, 5,
                                                            11, 4,  12, 3, 13, 2, 14, 1, 15};

/// Reads zeros beyond the end.
class DeflateBits {
 public:
    explicit DeflateBits(ByteView bytes) : rest_(bytes) {}

    unsigned peek(unsigned count) {
        for (; held_ < count && !rest_.empty(); held_ += 8, rest_ = rest_.subspan(1))
            bits_ |= unsigned{rest_.front()} << held_;
        return bits_ & ((1U << count) - 1);
    }
    unsigned take(unsigned count) {
        const unsigned value = peek(count);
        bits_ >>= count;
        held_ -= std::min(held_, count);
        return value;
    }

 private:
    ByteView rest_;
    unsigned bits_ = 0;
    unsigned held_ = 0;
};

/// Returns whether each sequence of bits begins with exactly one codeword.
bool is_complete_code(std::span<const std::uint8_t> lengths) {
    unsigned space = 0;
    for (const std::uint8_t length : lengths) space += length == 0 ? 0 : 1U << (max_code_bits - length);
    return space == 1U << max_code_bits;
}

struct LengthSymbol {
    std::uint8_t symbol;
    std::uint8_t bits;
};
/// By the next bits of the input.
using LengthTable = std::array<LengthSymbol, 1U << max_length_code_bits>;

std::optional<LengthTable> read_length_code(DeflateBits& bits) {
    std::array<std::uint8_t, length_code_order.size()> lengths{};
    for (const std::uint8_t symbol : std::span(length_code_order).first(bits.take(4) + 4))
        lengths[symbol] = static_cast<std::uint8_t>(bits.take(3));
    if (!is_complete_code(lengths)) return std::nullopt;
    LengthTable table{};
    unsigned codeword = 0;
    for (std::uint8_t length = 1; length <= max_length_code_bits; ++length, codeword <<= 1U) {
        for (std::size_t symbol = 0; symbol < lengths.size(); ++symbol) {
            if (lengths[symbol] != length) continue;
            unsigned reversed = 0;
            for (unsigned bit = 0; bit < length; ++bit) reversed |= (codeword >> bit & 1U) << (length - 1 - bit);
            for (unsigned i = reversed; i < table.size(); i += 1U << length)
                table[i] = {.symbol = static_cast<std::uint8_t>(symbol), .bits = length};
            ++codeword;
        }
    }
    return table;
}

/// Returns false unless the block's header fills `lengths` exactly. They must be zero before.
bool read_code_lengths(DeflateBits& bits, const LengthTable& table, std::span<std::uint8_t> lengths) {
    for (std::size_t i = 0; i < lengths.size();) {
        const auto [symbol, used_bits] = table[bits.peek(max_length_code_bits)];
        bits.take(used_bits);
        if (symbol <= max_code_bits) {
            lengths[i++] = symbol;
            continue;
        }
        const bool repeats_last = symbol == 16;
        const unsigned count = symbol == 18 ? 11 + bits.take(7) : 3 + bits.take(repeats_last ? 2 : 3);
        if (count > lengths.size() - i || (repeats_last && i == 0)) return false;
        if (repeats_last) std::ranges::fill(lengths.subspan(i, count), lengths[i - 1]);
        i += count;
    }
    return true;
}

}  // namespace

bool is_plain_gzip(ByteView input) {
    if (input.size() < gzip_header_bytes || !std::ranges::equal(input.first(plain_gzip_start.size()), plain_gzip_start))
        return false;
    DeflateBits bits(input.subspan(gzip_header_bytes));
    if (bits.take(3) != final_dynamic_block) return false;
    const unsigned literals = bits.take(5) + 257;
    const unsigned distances = bits.take(5) + 1;
    if (literals > max_literal_codes || distances > max_distance_codes) return false;
    const std::optional<LengthTable> table = read_length_code(bits);
    std::array<std::uint8_t, max_literal_codes + max_distance_codes> all{};
    const std::span<std::uint8_t> lengths = std::span(all).first(literals + distances);
    return table && read_code_lengths(bits, *table, lengths) && is_complete_code(lengths.first(literals)) &&
           is_complete_code(lengths.last(distances));
}

}  // namespace moldau::protocol
