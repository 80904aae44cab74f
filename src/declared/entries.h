#pragma once
// Adds entries to a declaration, by the same rules for Moldau's own files and for Strimzi's resources. Mistakes are
// recorded through the YamlValue. Pure.

#include <fmt/format.h>

#include <moldau/declared/state.h>

#include "yaml_value.h"

namespace moldau::declared {

/// Adds `state` with the place of `entry`, and rejects a second one with this key. `name` is for that message.
template <class Key, class State>
void declare_once(std::optional<std::map<Key, State>>& section, const Key& key, State state, const YamlValue& entry,
                  std::string_view name) {
    state.place = entry.place();
    const auto [found, is_new] = declare_section(section).emplace(key, std::move(state));
    if (!is_new) entry.reject(fmt::format("{} is also declared at {}", name, found->second.place));
}

/// Reads a map of settings. A list becomes a value with commas.
SettingStates read_settings(const YamlValue& config);

/// `spec` has the keys partitions, replicas and config.
void declare_topic(const YamlValue& name, const YamlValue& spec, Declaration& declaration);

/// Adds `acl` once for each of the operations, with the host if that is set. `name` is that of its resource.
void declare_acls(metadata::Acl acl, const YamlValue& name, const YamlValue& operations, const YamlValue& host,
                  const YamlValue& entry, Declaration& declaration);

}  // namespace moldau::declared
