#pragma once
// The keys of the records in _schemas (docs/internals/formats/schemas-topic.md). Pure.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <moldau/registry/merge.h>

namespace moldau::registry {

using Record = TopicRecord;

enum class KeyType : std::uint8_t { schema, config, mode, delete_subject, clear_subject, noop };

struct Key {
    KeyType type = KeyType::noop;
    std::string subject{};     ///< as the record spells it; empty: null, which means global
    std::int32_t version = 0;  ///< of a SCHEMA

    /// Returns `nullopt` if the key is broken or of an unknown type.
    static std::optional<Key> parse(std::string_view text);
    /// Returns Confluent's spelling. Compaction compares bytes, so the order of the fields matters.
    std::string text() const;
};

/// The subject, in each context, of the NOOP record whose value holds the highest id.
inline constexpr std::string_view highest_id_subject = "moldau.highest.id";
/// `floor`: see Store::id_floor().
Record highest_id_record(std::string_view context, std::int32_t id, std::int32_t floor);

}  // namespace moldau::registry
