#pragma once
// A key, a value or a header's value as text. Borrows its bytes. Pure.

#include <optional>
#include <string>
#include <string_view>

#include <moldau/base/json.h>
#include <moldau/schema/schema.h>

namespace moldau::console {

enum class Decoder : std::uint8_t {
    automatic,  ///< by a schema if that succeeds; else as text if it is printable; else as hex
    text,
    hex,
    integer,  ///< big-endian and signed, of 1, 2, 4 or 8 bytes
    real,     ///< IEEE 754, big-endian, of 4 or 8 bytes
    schema,
};

class Field {
 public:
    /// Does all but the decoding by a schema.
    Field(std::optional<ByteView> bytes, Decoder decoder);

    void decode(const schema::Framed& framed, const Result<schema::SchemaPtr>& schema);

    /// Returns the text that filters see. Without a chosen decoder or a schema, this is the bytes themselves.
    std::optional<std::string_view> text() const;

    /// Writes null, or an object with at most `max_bytes` of text.
    void write(Json& json, std::size_t max_bytes) const;

 private:
    std::optional<ByteView> bytes_;
    Decoder decoder_;
    std::string_view format_;  // of decoded_; empty: the bytes are not decoded
    std::string decoded_;
    std::optional<schema::Framed> framed_;  // set if schema_ has decoded it
    schema::SchemaPtr schema_;
    std::string error_;
};

/// Returns pairs of digits with spaces between them.
std::string hex_text(ByteView bytes);
/// Ignores white space.
std::optional<std::string> parse_hex(std::string_view text);

}  // namespace moldau::console
