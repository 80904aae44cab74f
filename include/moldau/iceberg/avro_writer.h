#pragma once
// Writes Avro's binary encoding, and its container files with the codec deflate. Pure.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include <moldau/base/bytes.h>

namespace moldau::iceberg {

class AvroEncoder {
 public:
    /// Writes an int, a long, a count or the index of a union's branch.
    AvroEncoder& number(std::int64_t value);
    AvroEncoder& boolean(bool value);
    AvroEncoder& text(std::string_view value);
    AvroEncoder& raw(ByteView bytes);
    /// These write a union whose first branch is null.
    AvroEncoder& null() { return number(0); }
    AvroEncoder& present() { return number(1); }
    AvroEncoder& optional_number(std::optional<std::int64_t> value);
    AvroEncoder& optional_text(const std::optional<std::string>& value);

    const Bytes& bytes() const { return bytes_; }

 private:
    Bytes bytes_;
};

/// Holds the records compressed, except for the last block.
class AvroContainer {
 public:
    void add(const AvroEncoder& record);
    std::size_t size_bytes() const { return blocks_.bytes().size() + open_block_.bytes().size(); }
    /// Returns the file. Requires: `metadata` has avro.schema.
    Bytes finish(std::map<std::string, std::string> metadata) &&;

 private:
    void end_block();

    AvroEncoder blocks_;
    AvroEncoder open_block_;
    std::int64_t open_records_ = 0;
};

}  // namespace moldau::iceberg
