#pragma once
// The limits on schemas and records. Input past one of them fails with a message that states the limit.

#include <cstddef>

namespace moldau::schema {

/// The size of a schema, and of its canonical text.
inline constexpr std::size_t max_schema_bytes = 1 << 20;
/// A full name with its namespace, or a URL.
inline constexpr std::size_t max_name_bytes = 1'000;
/// Levels of JSON's arrays and objects, in a schema or in a record.
inline constexpr std::size_t max_json_depth = 256;
/// Values in the JSON that encode() is given.
inline constexpr std::size_t max_json_values = 1'000'000;
/// Levels of brackets in a .proto file, and of messages in a Protobuf record.
inline constexpr std::size_t max_protobuf_depth = 100;
/// Message types in a .proto file and its imports.
inline constexpr std::size_t max_protobuf_messages = 10'000;
/// Schemas that one schema references, directly or through others, and their total size.
inline constexpr std::size_t max_references = 500;
inline constexpr std::size_t max_referenced_bytes = 8 << 20;
/// The work of one comparison, or of encoding one record. A step is about one field or value.
inline constexpr std::size_t max_steps = 4'000'000;
/// Levels of types that one comparison descends.
inline constexpr std::size_t max_comparison_depth = 600;
/// Messages that one call of can_read() returns.
inline constexpr std::size_t max_problems = 20;
/// The size of one decoded or encoded record.
inline constexpr std::size_t max_record_bytes = 32 << 20;
/// Digits of a decimal number.
inline constexpr int max_decimal_digits = 1'000;

}  // namespace moldau::schema
