#pragma once
// Writes any bytes as a scalar of YAML that reads back unchanged. Pure.
// The emitter of yaml-cpp is not used, because it does not quote 'no' or '007', and loses the line ends of a block.

#include <string>
#include <string_view>

namespace moldau::declared {

/// Returns one line. Bytes that are not UTF-8 become base64 with the tag !!binary.
std::string yaml_text(std::string_view text);

/// Writes a text of several lines as a block, if that keeps it unchanged.
std::string yaml_block(std::string_view text, std::string_view indent);

/// Returns an entry of a map without its last line end. `key` and `value` are YAML already.
std::string yaml_entry(std::string_view indent, std::string_view key, std::string_view value);

}  // namespace moldau::declared
