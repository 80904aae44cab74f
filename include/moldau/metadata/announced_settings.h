#pragma once
// A broker announces some settings of its server.properties as a feature of its registration, because the controller
// needs them and has another file. Each setting follows the feature's name as ";key=value".

#include <algorithm>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>

#include <moldau/base/properties.h>
#include <moldau/base/result.h>

namespace moldau::metadata {

inline std::string announce_settings(std::string_view feature, const Properties& file,
                                     std::initializer_list<std::string_view> keys) {
    std::string name(feature);
    for (const std::string_view key : keys)
        if (const auto found = file.find(key); found != file.end()) name += ";" + found->first + "=" + found->second;
    return name;
}

/// Returns `nullopt` if `name` is that of another feature.
inline std::optional<Properties> read_announced_settings(std::string_view feature, std::string_view name) {
    if (!name.starts_with(feature)) return std::nullopt;
    std::string lines(name.substr(feature.size()));
    std::ranges::replace(lines, ';', '\n');
    const auto file = parse_properties(lines);
    return file ? std::optional(*file) : std::nullopt;
}

}  // namespace moldau::metadata
