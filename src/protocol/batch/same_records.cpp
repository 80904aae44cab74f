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

bool has_records_of(const BatchView& sent, const BatchView& stored, Decompressor& decompressor) {
    if (sent.count() < stored.count()) return false;
    if (sent.codec() == stored.codec() && std::ranges::equal(sent.records(), stored.records())) return true;
    const std::optional<Bytes> sent_section = copy_records(sent, decompressor);
    const std::optional<Bytes> stored_section = copy_records(stored, decompressor);
    if (!sent_section || !stored_section) return false;
    RecordIterator sent_records(*sent_section, sent.count());
    RecordIterator stored_records(*stored_section, stored.count());
    for (std::int32_t i = 0; i < stored.count(); ++i) {
        RecordView kept;
        if (!stored_records.next(kept)) return false;
        RecordView again;
        bool is_found = sent_records.next(again);
        while (is_found && again.offset_delta < kept.offset_delta) is_found = sent_records.next(again);
        if (!is_found || again.offset_delta != kept.offset_delta || !are_equal_or_null(kept.key, again.key) ||
            !are_equal_or_null(kept.value, again.value) || !std::ranges::equal(kept.header_bytes, again.header_bytes))
            return false;
    }
    return true;
}

}  // namespace moldau::protocol
