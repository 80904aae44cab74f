#pragma once
// The metadata and the rule set of a schema, as canonical JSON. Clients run the rules; the registry stores them. Pure.

#include "definition.h"

namespace moldau::registry {

/// Merges `own` over the config's default<kind>, and its override<kind> over that. `kind`: "Metadata" or "RuleSet".
/// Objects merge by key, rules by name, and tags as sets.
std::string merge_with_config(const boost::json::object& config, std::string_view kind, const std::string& own);

/// Returns a member of the metadata's `properties`.
std::optional<std::string> property_of(const std::string& metadata, std::string_view name);

/// The property in which Confluent's registry repeats the number of the version.
inline constexpr std::string_view version_property = "confluent:version";

/// Gives version_property this number, or with `nullopt` removes it. Metadata that lacks it stays as it is.
std::string with_version_property(const std::string& metadata, std::optional<std::int64_t> number);

bool has_rule_of_type(const std::string& rule_set, std::string_view type);

/// Rejects rules that clients could not read.
Outcome<> check_rule_set(const std::string& rule_set);

}  // namespace moldau::registry
