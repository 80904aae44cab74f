#pragma once
// The limits on schemas and records. Input past one of them fails with a message that states the limit.

#include <cstddef>

namespace moldau::schema {

inline constexpr std::size_t max_schema_bytes = 1 << 20;
/// Levels of JSON's arrays and objects, in a schema or in a record.
inline constexpr std::size_t max_json_depth = 256;
/// Levels of brackets in a .proto file, and of messages in a Protobuf record.
inline constexpr std::size_t max_protobuf_depth = 100;
/// Schemas that one schema references, directly or through others.
inline constexpr std::size_t max_references = 500;
/// Pairs of types and fields that one call of can_read() compares.
inline constexpr std::size_t max_comparison_steps = 2'000'000;
/// Messages that one call of can_read() returns.
inline constexpr std::size_t max_problems = 20;
/// The size of one decoded or encoded record.
inline constexpr std::size_t max_record_bytes = 32 << 20;

}  // namespace moldau::schema
