#pragma once

#include <optional>
#include <string>

#include <moldau/base/bytes.h>

namespace moldau {

/// Encodes with the standard alphabet and padding (RFC 4648, section 4).
std::string base64(ByteView bytes);

/// Encodes with the URL-safe alphabet and without padding.
std::string url_base64(std::string_view bytes);

/// Decodes the standard or the URL-safe alphabet, with or without padding. Returns `nullopt` for any other text.
std::optional<std::string> decode_base64(std::string_view text);

}  // namespace moldau
