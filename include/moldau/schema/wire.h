#pragma once
// The prefix with which Confluent's serializers name the schema of a record's key or value. Pure.
//
// The prefix is the byte 0 and a big-endian 32-bit id, or the byte 1 and a GUID of 16 bytes. It precedes the data, or
// is the value of a header. For Protobuf the path of the message follows it.

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>

#include <moldau/base/bytes.h>

namespace moldau::schema {

inline constexpr std::string_view key_schema_header = "__key_schema_id";
inline constexpr std::string_view value_schema_header = "__value_schema_id";

using Guid = std::array<std::uint8_t, 16>;
/// Returns the form "01234567-89ab-cdef-0123-456789abcdef".
std::string guid_text(const Guid& guid);

using SchemaId = std::variant<std::int32_t, Guid>;
/// Returns the id as a decimal number, or the text of the GUID.
std::string id_text(const SchemaId& id);

/// A key or value whose prefix has been read. Borrows.
struct Framed {
    SchemaId id;
    ByteView data;                          ///< the key or value, without a prefix
    std::optional<ByteView> header_rest{};  ///< if a header holds the prefix: its bytes after the id
};

/// Reads the prefix from `header`, the value of one of the headers above, or else from `bytes`. Returns `nullopt` if
/// there is no prefix. Other data can look like a prefix, so a record is only known to have one once it is decoded.
std::optional<Framed> read_prefix(ByteView bytes, std::optional<ByteView> header = std::nullopt);

/// Returns the five bytes of the prefix for `id`.
std::string id_prefix(std::int32_t id);

}  // namespace moldau::schema
