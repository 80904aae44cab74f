#pragma once
// Looks keys up in a map. Pure.

#include <optional>
#include <vector>

namespace moldau {

/// Returns null if the map lacks the key.
template <class Map, class Key>
auto* find_value(Map& map, const Key& key) {
    const auto found = map.find(key);
    return found == map.end() ? nullptr : &found->second;
}

/// Returns a copy of the value; `nullopt` if the map lacks the key.
template <class Map>
std::optional<typename Map::mapped_type> value_at(const Map& map, const typename Map::key_type& key) {
    const auto found = map.find(key);
    return found == map.end() ? std::nullopt : std::optional(found->second);
}

template <class Map>
std::vector<typename Map::key_type> keys_of(const Map& map) {
    std::vector<typename Map::key_type> keys;
    for (const auto& entry : map) keys.push_back(entry.first);
    return keys;
}

}  // namespace moldau
