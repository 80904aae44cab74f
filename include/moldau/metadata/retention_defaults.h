#pragma once
// The defaults for retention in a broker's file. The controller needs them to judge the settings of a protected topic.

#include <moldau/metadata/announced_settings.h>

namespace moldau::metadata {

inline constexpr std::string_view retention_defaults_feature = "moldau.retention.defaults";

inline std::string announce_retention_defaults(const Properties& file) {
    return announce_settings(
        retention_defaults_feature, file,
        {"log.cleaner.delete.retention.ms", "log.cleaner.min.compaction.lag.ms", "log.cleanup.policy",
         "log.retention.bytes", "log.retention.hours", "log.retention.minutes", "log.retention.ms"});
}

/// Returns `nullopt` for the name of another feature.
inline std::optional<Properties> read_retention_defaults(std::string_view name) {
    return read_announced_settings(retention_defaults_feature, name);
}

}  // namespace moldau::metadata
