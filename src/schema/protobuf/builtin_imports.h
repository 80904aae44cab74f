#pragma once
// The files that a schema may import without a reference, because Confluent's serializers register none for them.

#include <optional>
#include <string>
#include <string_view>

namespace moldau::schema::protobuf {

/// Returns the text of the file. google/protobuf/descriptor.proto is not among them: libprotobuf has it.
std::optional<std::string> builtin_import(std::string_view path);

}  // namespace moldau::schema::protobuf
