#pragma once
// Finds the format of a schema whose author has not named it. Pure.

#include <optional>
#include <string_view>

#include <moldau/schema/schema.h>

namespace moldau::schema {

/// Decides by the extension .avsc or .proto, else by the content. Returns `nullopt` if the text could be either.
std::optional<Format> guess_format(std::string_view path, std::string_view text);

}  // namespace moldau::schema
