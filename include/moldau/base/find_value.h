#pragma once
// Looks a key up in a map. Pure.

namespace moldau {

/// Returns null if the map lacks the key.
template <class Map, class Key>
auto* find_value(Map& map, const Key& key) {
    const auto found = map.find(key);
    return found == map.end() ? nullptr : &found->second;
}

}  // namespace moldau
