#include "schemas.h"

#include <algorithm>

#include <fmt/format.h>

namespace moldau::registry {
namespace {

constexpr std::size_t max_cached_schemas = 500;
constexpr std::size_t max_cached_text_bytes = 8 << 20;

}  // namespace

void Schemas::clear() {
    cache_.clear();
    cached_text_bytes_ = 0;
    removals_ = store_.removals();
}

Outcome<schema::SchemaPtr> Schemas::parse(const Definition& definition, std::string_view context,
                                          schema::Origin origin) {
    Walk walk;
    return parse_within(definition, context, origin, walk);
}

Outcome<schema::SchemaPtr> Schemas::parse(const StoredPtr& stored) {
    Walk walk;
    return parse_within(stored, walk);
}

Outcome<schema::SchemaPtr> Schemas::parse_within(const StoredPtr& stored, Walk& walk) {
    if (removals_ != store_.removals()) clear();
    if (const auto cached = cache_.find(stored); cached != cache_.end()) return cached->second;
    const auto [slot, is_new] = walk.parsed.try_emplace(stored);
    if (slot->second) return slot->second;
    if (!is_new) return problem(Code::invalid_schema, "Invalid schema: its references form a cycle.");
    if (walk.parsed.size() > schema::max_references + 1)
        return problem(Code::invalid_schema,
                       fmt::format("Invalid schema: it references more than {} schemas.", schema::max_references));
    MOLDAU_TRY(parsed, parse_within(stored->definition, stored->context, schema::Origin::registry, walk));
    if (cache_.size() >= max_cached_schemas || cached_text_bytes_ >= max_cached_text_bytes) clear();
    cached_text_bytes_ += schema::total_text_bytes(*parsed);
    return cache_[stored] = slot->second = std::move(parsed);
}

Outcome<schema::SchemaPtr> Schemas::parse_within(const Definition& definition, std::string_view context,
                                                 schema::Origin origin, Walk& walk) {
    const auto format = schema::parse_format(definition.type);
    if (!format)
        return problem(Code::invalid_schema,
                       fmt::format("Invalid schema type {:.100}: use AVRO, PROTOBUF or JSON.", definition.type));
    std::vector<schema::Reference> references;
    for (const Reference& reference : definition.references) {
        const VersionKey target = target_of(reference, context);
        const Version* version = store_.find(target);
        if (version == nullptr)
            return problem(Code::invalid_schema,
                           fmt::format(R"(Invalid schema: No schema reference found for subject "{}" and version {})",
                                       target.subject, target.version));
        MOLDAU_TRY(referenced, parse_within(version->stored, walk));
        references.push_back({reference.name, std::move(referenced)});
    }
    auto parsed = schema::parse(*format, definition.text, std::move(references), origin);
    if (parsed) return std::move(*parsed);
    return problem(Code::invalid_schema, fmt::format("Invalid schema of type {}. Error: {}",
                                                     schema::format_name(*format), parsed.error().message));
}

bool Schemas::has_identity(const StoredPtr& stored, const std::string& identity, std::size_t identity_hash) {
    if (stored->identity_hash && stored->identity_hash != identity_hash) return false;
    const auto parsed = parse(stored);
    if (!parsed) return false;
    const std::optional<std::string> other = (*parsed)->identity();
    stored->identity_hash = std::hash<std::string>{}(other.value_or(""));
    return other == identity;
}

Schemas::Matcher::Matcher(Schemas& schemas, const Definition& definition, const schema::Schema& parsed, bool normalize)
    : schemas_(schemas),
      definition_(definition),
      parsed_(parsed),
      normalize_(normalize),
      normalized_text_(parsed.normalized_text()),
      normalized_hash_(std::hash<std::string>{}(normalized_text_)) {}

bool Schemas::Matcher::operator()(const StoredPtr& stored) const {
    const Definition& other = stored->definition;
    if (other.type != definition_.type) return false;
    if (normalize_ ? !std::ranges::is_permutation(other.references, definition_.references)
                   : other.references != definition_.references)
        return false;
    if (other.text == parsed_.text()) return true;
    // Another registry may have stored another spelling. The hash saves parsing all versions at each request.
    if (stored->normalized_hash && stored->normalized_hash != normalized_hash_) return false;
    const auto parsed = schemas_.parse(stored);
    if (!parsed) return false;
    const std::string normalized = (*parsed)->normalized_text();
    stored->normalized_hash = std::hash<std::string>{}(normalized);
    return normalize_ ? normalized == normalized_text_ : (*parsed)->text() == parsed_.text();
}

}  // namespace moldau::registry
