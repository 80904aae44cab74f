#include <algorithm>
#include <array>
#include <utility>

#include <moldau/base/crc32c.h>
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

constexpr unsigned crc_bits = 31;

RecordsChecksum join(std::uint32_t header_crc, std::uint32_t batch_crc) {
    return RecordsChecksum{std::uint64_t{header_crc} << crc_bits | batch_crc >> 1U};
}

}  // namespace

// A batch's CRC continues that of its header over the records. So the pair identifies them without a pass of its own.
RecordsChecksum records_checksum(const BatchView& batch) {
    if (batch.count() - std::int64_t{1} != batch.last_offset_delta() || batch.has_delete_horizon())
        return RecordsChecksum::unknown;
    return join(crc32c(batch.bytes().first(batch_layout::header_bytes).subspan(batch_layout::attributes)), batch.crc());
}

bool has_checksum(const BatchView& batch, RecordsChecksum checksum) {
    if (checksum == RecordsChecksum::unknown) return false;
    const auto header_crc = static_cast<std::uint32_t>(std::to_underlying(checksum) >> crc_bits);
    return join(header_crc, crc32c(batch.records(), header_crc)) == checksum;
}

bool has_header(const BatchView& batch, RecordsChecksum checksum, Timestamp max_timestamp) {
    std::array<ByteView::value_type, batch_layout::header_bytes> header{};
    std::ranges::copy(batch.bytes().first(header.size()), header.begin());
    store_big_endian(header.data() + batch_layout::max_timestamp, max_timestamp.value());
    return crc32c(ByteView(header).subspan(batch_layout::attributes)) == std::to_underlying(checksum) >> crc_bits;
}

bool has_records_of(const BatchView& sent, const BatchView& stored, Decompressor& decompressor) {
    if (sent.count() < stored.count()) return false;
    if (sent.codec() == stored.codec() && std::ranges::equal(sent.records(), stored.records())) return true;
    const std::optional<Bytes> sent_section = copy_records(sent, decompressor);
    const std::optional<Bytes> stored_section = copy_records(stored, decompressor);
    if (!sent_section || !stored_section) return false;
    const bool compares_times = stored.count() < sent.count() &&
                                stored.timestamp_type() == TimestampType::create_time &&
                                sent.timestamp_type() == TimestampType::create_time;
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
        if (compares_times && timestamp_of(stored, kept) != timestamp_of(sent, again)) return false;
    }
    return true;
}

}  // namespace moldau::protocol
