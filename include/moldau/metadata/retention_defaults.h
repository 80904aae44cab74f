#pragma once
// A broker announces the defaults for retention in its server.properties as a feature of its registration. The
// controller needs them to judge the settings of a protected topic, and has another file.

#include <algorithm>
#include <optional>
#include <string>

#include <moldau/base/properties.h>
#include <moldau/base/result.h>

namespace moldau::metadata {

/// Each of those settings follows this name as ";key=value".
inline constexpr std::string_view retention_defaults_feature = "moldau.retention.defaults";

inline std::string announce_retention_defaults(const Properties& file) {
    std::string name(retention_defaults_feature);
    for (const char* key :
         {"log.cleaner.delete.retention.ms", "log.cleaner.min.compaction.lag.ms", "log.cleanup.policy",
          "log.retention.bytes", "log.retention.hours", "log.retention.minutes", "log.retention.ms"})
        if (const auto found = file.find(key); found != file.end()) name += ";" + found->first + "=" + found->second;
    return name;
}

/// Returns `nullopt` for the name of another feature.
inline std::optional<Properties> read_retention_defaults(std::string_view name) {
    if (!name.starts_with(retention_defaults_feature)) return std::nullopt;
    std::string lines(name.substr(retention_defaults_feature.size()));
    std::ranges::replace(lines, ';', '\n');
    const auto file = parse_properties(lines);
    return file ? std::optional(*file) : std::nullopt;
}

}  // namespace moldau::metadata
