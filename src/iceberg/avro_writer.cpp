#include <array>

#include <moldau/base/varint.h>
#include <moldau/iceberg/avro_writer.h>

#include "avro_codecs.h"

namespace moldau::iceberg {
namespace {

constexpr std::size_t full_block_bytes = 256 << 10;
// A reader searches for the marker only to split a file, and manifests are read whole. So it need not be random.
constexpr std::string_view sync_marker = "\x9c\x1d\xe4\x57\xb2\x08\x6f\xd3\x41\xfa\x85\x2e\xc7\x70\x19\xab";
static_assert(sync_marker.size() == sync_marker_bytes);

}  // namespace

AvroEncoder& AvroEncoder::number(std::int64_t value) {
    std::array<std::uint8_t, max_varlong_bytes> encoded{};
    return raw({encoded.data(), write_uvarlong(encoded.data(), zigzag(value))});
}

AvroEncoder& AvroEncoder::boolean(bool value) {
    bytes_.push_back(value ? 1 : 0);
    return *this;
}

AvroEncoder& AvroEncoder::text(std::string_view value) {
    return number(std::ssize(value)).raw(bytes_of(value));
}

AvroEncoder& AvroEncoder::raw(ByteView bytes) {
    bytes_.insert(bytes_.end(), bytes.begin(), bytes.end());
    return *this;
}

AvroEncoder& AvroEncoder::optional_number(std::optional<std::int64_t> value) {
    return value ? present().number(*value) : null();
}

AvroEncoder& AvroEncoder::optional_text(const std::optional<std::string>& value) {
    return value ? present().text(*value) : null();
}

void AvroContainer::add(const AvroEncoder& record) {
    open_block_.raw(record.bytes());
    ++open_records_;
    if (open_block_.bytes().size() >= full_block_bytes) end_block();
}

void AvroContainer::end_block() {
    if (open_records_ == 0) return;
    blocks_.number(open_records_).text(text_of(deflate_block(open_block_.bytes()))).raw(bytes_of(sync_marker));
    open_block_ = {};
    open_records_ = 0;
}

Bytes AvroContainer::finish(std::map<std::string, std::string> metadata) && {
    end_block();
    metadata["avro.codec"] = "deflate";
    AvroEncoder file;
    file.raw(bytes_of(avro_magic)).number(std::ssize(metadata));
    for (const auto& [name, value] : metadata) file.text(name).text(value);
    return file.number(0).raw(bytes_of(sync_marker)).raw(blocks_.bytes()).bytes();
}

}  // namespace moldau::iceberg
