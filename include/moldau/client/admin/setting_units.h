#pragma once
// Reads the units in values of settings, as the console does. Pure.

#include <string>
#include <string_view>

#include <moldau/base/result.h>
#include <moldau/client/namespaces.h>

namespace moldau::client {

/// Turns "7d" or "1.5 GiB" into a number if the key ends in .ms or .bytes. Other values stay as they are.
/// Errc::invalid names the units if a number has another one.
Result<std::string> apply_unit(std::string_view key, std::string value);

}  // namespace moldau::client
