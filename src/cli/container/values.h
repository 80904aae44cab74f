#pragma once
// Small operations on a container's variables and settings, shared by their readers. Pure.

#include <map>
#include <string>
#include <string_view>

#include <fmt/format.h>

#include <moldau/base/properties.h>
#include <moldau/config/config_def.h>

namespace moldau::cli::container {

/// Removes the variable, so that it is not reported as unknown. Returns its trimmed value, or an empty text.
inline std::string take_variable(std::map<std::string, std::string>& variables, const std::string& name) {
    auto entry = variables.extract(name);
    return entry ? std::string(trimmed(entry.mapped())) : std::string();
}

/// Returns the trimmed value, or an empty text.
inline std::string setting(const Properties& properties, std::string_view key) {
    return std::string(trimmed(property_of(properties, key)));
}

/// Sets the value unless the setting has one.
inline void set_default(Properties& properties, const std::string& key, const std::string& value) {
    if (setting(properties, key).empty()) properties[key] = value;
}

/// Returns the name of a setting for one listener.
inline std::string listener_key(std::string_view listener, std::string_view name) {
    return lower_case(fmt::format("listener.name.{}.{}", listener, name));
}

}  // namespace moldau::cli::container
