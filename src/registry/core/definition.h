#pragma once
// The content that an id stands for, and its JSON, which is the same in requests, responses and records. Pure.

#include <compare>
#include <cstdint>
#include <string>
#include <vector>

#include <boost/json/object.hpp>

#include <moldau/base/json.h>

#include "problem.h"

namespace moldau::registry {

using SchemaId = std::int32_t;

struct VersionKey {
    std::string subject;
    std::int32_t version = 0;
    auto operator<=>(const VersionKey&) const = default;
};

struct Reference {
    std::string name;
    VersionKey target;  ///< as the user wrote it; a subject without a context lies in that of the referrer
    bool operator==(const Reference&) const = default;
};

struct Definition {
    std::string type = "AVRO";  ///< a stored one may be unknown here
    std::string text{};
    std::vector<Reference> references{};
    std::string metadata{};  ///< canonical JSON; empty: none
    std::string rule_set{};  ///< the same
    bool operator==(const Definition&) const = default;
};

/// Reads `schema`, `schemaType`, `references`, `metadata` and `ruleSet`.
Outcome<Definition> read_definition(const boost::json::object& object);
/// Writes these fields into an open object, with `text` as the schema.
void write_definition(Json& json, const Definition& definition, std::string_view text);

/// Returns a UUID in its usual text form, from a hash of the definition.
std::string derive_guid(const Definition& definition);

/// Returns a hash of the words of a schema that ignores their order, white space and punctuation. Most spellings of one
/// schema have the same.
std::uint64_t word_hash(std::string_view text);

/// Returns JSON with sorted keys and without members that are null or empty. Returns an empty text if nothing remains.
std::string canonical_json(const boost::json::value& value);

/// Returns a member unless it is absent or null.
const boost::json::value* member_of(const boost::json::object& object, std::string_view name);
/// Returns a member that is an integer of 32 bits.
std::optional<std::int32_t> number_of(const boost::json::object& object, std::string_view name);
std::optional<std::string_view> string_of(const boost::json::object& object, std::string_view name);

}  // namespace moldau::registry
