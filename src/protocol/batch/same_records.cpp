#include <algorithm>

#include <moldau/protocol/record.h>
#include <moldau/protocol/same_records.h>

namespace moldau::protocol {
namespace {

constexpr std::size_t max_compared_bytes = 32UL << 20;

std::optional<Bytes> copy_records(const BatchView& batch, Decompressor& decompressor) {
    const std::optional<Codec> codec = batch.codec();
    if (!codec) return std::nullopt;
    std::optional<Bytes> copy;
    if (const auto section = decompressor.decompress(*codec, batch.records(), max_compared_bytes))
        copy.emplace(section->begin(), section->end());
    decompressor.release_excess();
    return copy;
}

bool are_equal_or_null(std::optional<ByteView> first, std::optional<ByteView> second) {
    return first && second ? std::ranges::equal(*first, *second) : !first && !second;
}

}  // namespace

bool have_same_records(const BatchView& first, const BatchView& second, Decompressor& decompressor) {
    if (first.count() != second.count()) return false;
    if (first.codec() == second.codec() && std::ranges::equal(first.records(), second.records())) return true;
    const std::optional<Bytes> first_section = copy_records(first, decompressor);
    const std::optional<Bytes> second_section = copy_records(second, decompressor);
    if (!first_section || !second_section) return false;
    RecordIterator firsts(*first_section, first.count());
    RecordIterator seconds(*second_section, second.count());
    for (std::int32_t i = 0; i < first.count(); ++i) {
        RecordView one;
        RecordView other;
        if (!firsts.next(one) || !seconds.next(other) || !are_equal_or_null(one.key, other.key) ||
            !are_equal_or_null(one.value, other.value) || !std::ranges::equal(one.header_bytes, other.header_bytes))
            return false;
    }
    return true;
}

}  // namespace moldau::protocol
