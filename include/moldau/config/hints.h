#pragma once
// Advice for the name of a setting that a table lacks. Pure.

#include <moldau/config/config_def.h>

namespace moldau::metadata {

/// Returns whether Apache Kafka 3 had the setting, for brokers or for topics, and Kafka 4 does not.
bool is_removed_config(std::string_view name);

/// Returns the end of a message, such as "; did you mean retention.ms?", or an empty text.
std::string unknown_config_hint(std::span<const ConfigDef> table, std::string_view name);

}  // namespace moldau::metadata
