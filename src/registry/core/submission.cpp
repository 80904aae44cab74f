#include "submission.h"

#include <algorithm>
#include <limits>
#include <ranges>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "contracts.h"
#include "settings.h"
#include "subject.h"

namespace moldau::registry {
namespace {

constexpr std::int32_t max_number = std::numeric_limits<std::int32_t>::max();

Outcome<std::string> registration_response(std::int32_t number, const Version& version,
                                           const Submission::Presenter& present) {
    Json json;
    json.begin_object().field("id", version.id).field("version", number).field("guid", version.stored->guid());
    // Serializers need the rules that the version has inherited.
    const Definition& definition = version.stored->definition;
    if (!definition.metadata.empty() || !definition.rule_set.empty()) {
        MOLDAU_TRY(shown, present(version.stored));
        write_definition(json, shown, shown.text);
    }
    return json.end_object().take();
}

const Level& level_of(const boost::json::object& config) {
    const Level* level = find_level(string_of(config, "compatibilityLevel").value_or(""));
    return level != nullptr ? *level : *find_level("BACKWARD");
}

/// Returns `nullopt` for the values by which clients say "none": absent, null, or below `lowest`.
Outcome<std::optional<std::int32_t>> read_number(const boost::json::object& body, const char* name,
                                                 std::int32_t lowest) {
    const auto number = number_of(body, name);
    if (!number && member_of(body, name) != nullptr)
        return problem(Code::unprocessable, fmt::format("'{}' must be an integer up to {}.", name, max_number));
    return number >= lowest ? number : std::nullopt;
}

}  // namespace

Submission::Submission(const Store& store, Schemas& schemas, std::string subject)
    : store_(store),
      schemas_(schemas),
      subject_(std::move(subject)),
      context_(split_subject(subject_).context),
      config_(config_in_force(store, subject_)) {}

Outcome<Submission> Submission::read(const Store& store, Schemas& schemas, std::string subject,
                                     const boost::json::object& body, bool normalize) {
    Submission self(store, schemas, std::move(subject));
    MOLDAU_TRY(definition, read_definition(body));
    const std::size_t size = definition.text.size() + definition.metadata.size() + definition.rule_set.size();
    if (size > schema::max_schema_bytes)
        return problem(Code::too_large, fmt::format("The schema has {} bytes, and the limit is {}. Split it by "
                                                    "references.",
                                                    size, schema::max_schema_bytes));
    if (is_enabled(self.config_, "validateRules", true)) MOLDAU_CHECK(check_rule_set(definition.rule_set));
    MOLDAU_TRY(id, read_number(body, "id", 1));
    MOLDAU_TRY(version, read_number(body, "version", 1));
    self.id_ = id;
    self.version_ = version;
    self.must_be_latest_ = number_of(body, "version") == latest_version;
    self.has_metadata_ = member_of(body, "metadata") != nullptr;
    self.has_rule_set_ = member_of(body, "ruleSet") != nullptr;
    self.normalize_ = normalize || is_enabled(self.config_, "normalize", false);
    self.sent_words_ = word_hash(definition.text);
    self.definition_ = std::move(definition);
    MOLDAU_CHECK(self.resolve_references());
    MOLDAU_TRY(parsed, self.parse(member_of(body, "schemaType") != nullptr));
    self.definition_.type = schema::format_name(parsed->format());
    self.definition_.text = self.normalize_ ? parsed->normalized_text() : parsed->text();
    // A stored schema past the limit could not be parsed again.
    if (self.definition_.text.size() > schema::max_schema_bytes)
        return problem(Code::too_large,
                       fmt::format("In its canonical form the schema has {} bytes, and the limit is {}.",
                                   self.definition_.text.size(), schema::max_schema_bytes));
    self.parsed_ = std::move(parsed);
    return self;
}

Outcome<schema::SchemaPtr> Submission::parse(bool has_type) const {
    Outcome<schema::SchemaPtr> parsed = schemas_.parse(definition_, context_, schema::Origin::user);
    if (parsed) return parsed;
    // Other registries accept invalid names. Such a subject has to stay usable, and to be importable.
    const auto latest = find_version(store_, {subject_, latest_version}, false);
    if (!validates() ||
        (latest && !schemas_.parse(latest->version->stored->definition, context_, schema::Origin::user)))
        return schemas_.parse(definition_, context_, schema::Origin::registry);
    if (!has_type && (definition_.text.contains("message ") || definition_.text.contains(R"("properties")")))
        parsed.error().message += ". Protobuf and JSON Schema need 'schemaType'.";
    return parsed;
}

bool Submission::validates() const {
    return is_enabled(config_, "validateNewSchemas", true) && mode_in_force(store_, subject_) != "IMPORT";
}

Outcome<> Submission::check_defaults() const {
    const std::vector<std::string> mistakes = parsed_->invalid_defaults();
    if (mistakes.empty() || !validates() || look_up(false)) return {};
    std::vector<std::string> inherited;
    if (const auto latest = find_version(store_, {subject_, latest_version}, false))
        if (const auto parsed = schemas_.parse(latest->version->stored)) inherited = (*parsed)->invalid_defaults();
    for (const std::string& mistake : mistakes)
        if (!std::ranges::binary_search(inherited, mistake))
            return problem(Code::invalid_schema,
                           fmt::format("Invalid schema of type {}. Error: {}. To accept it as it is, set "
                                       "validateNewSchemas to false in the config.",
                                       definition_.type, mistake));
    return {};
}

Outcome<> Submission::resolve_references() {
    if (definition_.references.size() > schema::max_references)
        return problem(Code::invalid_schema,
                       fmt::format("Invalid schema: it references more than {} schemas.", schema::max_references));
    for (Reference& reference : definition_.references)
        if (reference.target.version == latest_version)
            if (const auto latest = find_version(store_, target_of(reference, context_), false))
                reference.target.version = latest->key.version;
    if (normalize_) std::ranges::sort(definition_.references, {}, &Reference::name);
    return {};
}

Definition Submission::completed() const {
    Definition definition = definition_;
    if (const auto latest = find_version(store_, {subject_, latest_version}, false)) {
        const Definition& previous = latest->version->stored->definition;
        if (!has_metadata_)
            definition.metadata = with_version_property(previous.metadata, next_number().value_or(max_number));
        if (!has_rule_set_) definition.rule_set = previous.rule_set;
    }
    definition.metadata = merge_with_config(config_, "Metadata", definition.metadata);
    definition.rule_set = merge_with_config(config_, "RuleSet", definition.rule_set);
    return definition;
}

std::optional<Found> Submission::look_up(bool with_deleted) const {
    const Schemas::Matcher is_same_schema(schemas_, definition_, *parsed_, normalize_);
    if (auto found = find_newest(with_deleted, std::cref(is_same_schema))) return found;
    const std::optional<std::string> identity = parsed_->identity();
    if (!identity) return std::nullopt;
    const std::size_t hash = std::hash<std::string>{}(*identity);
    // A generated class has its referenced types written out, and names no references.
    return find_newest(with_deleted, [&](const StoredPtr& stored) {
        return (definition_.references.empty() ||
                std::ranges::is_permutation(stored->definition.references, definition_.references)) &&
               schemas_.has_identity(stored, *identity, hash);
    });
}

std::optional<Found> Submission::find_newest(bool with_deleted,
                                             const std::function<bool(const StoredPtr&)>& is_same) const {
    const Definition merged = completed();
    const auto is_sent = [&](const std::string& metadata) {
        return metadata == definition_.metadata || metadata == merged.metadata;
    };
    const auto has_same_contract = [&](const Definition& other) {
        return (!has_metadata_ || is_sent(other.metadata) ||
                is_sent(with_version_property(other.metadata, std::nullopt))) &&
               (!has_rule_set_ || other.rule_set == definition_.rule_set || other.rule_set == merged.rule_set);
    };
    std::optional<Found> deleted;
    for (const auto& [number, version] : std::views::reverse(store_.versions(subject_))) {
        if (version.is_deleted && (!with_deleted || deleted)) continue;
        if (!has_same_contract(version.stored->definition) || !is_same(version.stored)) continue;
        if (!version.is_deleted) return Found{{subject_, number}, &version};
        deleted = Found{{subject_, number}, &version};
    }
    return deleted;
}

std::vector<std::string> Submission::conflicts_with(const Found& older) const {
    const Level& level = level_of(config_);
    if (!level.is_backward && !level.is_forward) return {};
    const auto old = schemas_.parse(older.version->stored);
    if (!old)
        return {fmt::format("Version {} cannot be parsed for the comparison; delete it, or set the level NONE. {}",
                            older.key.version, old.error().message)};
    const schema::Policy policy = policy_of(config_);
    std::vector<std::string> reasons;
    if (level.is_backward) reasons = schema::can_read(*parsed_, **old, schema::Direction::backward, policy);
    if (level.is_forward)
        std::ranges::move(schema::can_read(**old, *parsed_, schema::Direction::forward, policy),
                          std::back_inserter(reasons));
    if (!reasons.empty())
        reasons.push_back(
            fmt::format("The old schema is version {}, and the level is {}.", older.key.version, level.name));
    return reasons;
}

std::vector<std::string> Submission::conflicts() const {
    const auto group_property = string_of(config_, "compatibilityGroup");
    const auto group = group_property ? property_of(completed().metadata, *group_property) : std::nullopt;
    for (const auto& [number, version] : std::views::reverse(store_.versions(subject_))) {
        if (version.is_deleted) continue;
        if (group && property_of(version.stored->definition.metadata, *group_property) != group) continue;
        std::vector<std::string> reasons = conflicts_with({{subject_, number}, &version});
        if (!reasons.empty() || !level_of(config_).is_transitive) return reasons;
    }
    return {};
}

std::optional<SchemaId> Submission::find_equal_id(const Definition& definition) const {
    const Schemas::Matcher is_same_schema(schemas_, definition_, *parsed_, normalize_);
    const auto is_equal = [&](SchemaId id) {
        const StoredPtr& stored = store_.find_id(context_, id)->stored;
        return stored->definition.metadata == definition.metadata &&
               stored->definition.rule_set == definition.rule_set && is_same_schema(stored);
    };
    for (const auto& [number, version] : store_.versions(subject_))
        if (is_equal(version.id)) return version.id;
    // Another registry may have stored the text as its client sent it.
    for (const std::uint64_t words : {word_hash(definition.text), sent_words_})
        for (const SchemaId id : store_.ids_by_words(context_, words))
            if (is_equal(id)) return id;
    return std::nullopt;
}

Outcome<std::int32_t> Submission::next_number() const {
    const Versions& versions = store_.versions(subject_);
    const std::int32_t last = versions.empty() ? 0 : versions.rbegin()->first;
    if (last < max_number) return last + 1;
    return problem(Code::not_permitted, fmt::format("Subject {} has the highest possible version.", subject_));
}

Outcome<std::pair<std::int32_t, Version>> Submission::next_version(bool force) const {
    if (id_)
        return problem(
            Code::not_permitted,
            fmt::format("Subject {} is not in import mode. Leave 'id' out, or set the mode IMPORT.", subject_));
    MOLDAU_TRY(number, next_number());
    if (version_ && version_ != number)
        return problem(Code::invalid_schema,
                       fmt::format("Version is not one more than previous version: the next is {}.", number));
    MOLDAU_CHECK(check_defaults());
    if (const auto reasons = force ? std::vector<std::string>() : conflicts(); !reasons.empty())
        return problem(Code::incompatible,
                       fmt::format("Schema being registered is incompatible with an earlier schema for subject \"{}\", "
                                   "details: [{}]",
                                   subject_, fmt::join(reasons, ". ")));
    Definition definition = completed();
    if (const auto id = find_equal_id(definition))
        return std::pair(number, Version{*id, store_.find_id(context_, *id)->stored});
    const SchemaId highest = store_.highest_id(context_);
    if (highest == max_number)
        return problem(Code::not_permitted,
                       "The highest possible id has been given. Delete its versions permanently, and lower it with "
                       "'moldau schema set-highest-id'.");
    return std::pair(number, Version{highest + 1, std::make_shared<Stored>(Stored{std::move(definition), context_})});
}

Outcome<std::pair<std::int32_t, Version>> Submission::imported_version() const {
    if (!id_)
        return problem(Code::not_permitted,
                       fmt::format("Subject {} is not in read-write mode. An import needs an 'id'.", subject_));
    Version version{*id_, std::make_shared<Stored>(Stored{definition_, context_})};
    if (const IdEntry* known = store_.find_id(context_, *id_)) {
        const Definition& other = known->stored->definition;
        if (other.metadata != definition_.metadata || other.rule_set != definition_.rule_set ||
            !Schemas::Matcher(schemas_, definition_, *parsed_, normalize_)(known->stored))
            return problem(Code::not_permitted, fmt::format("Overwrite new schema with id {} is not permitted.", *id_));
        version.stored = known->stored;
    }
    MOLDAU_TRY(number, version_ ? *version_ : next_number());
    // Replacing the version could take the last use from its id, which records still carry.
    if (const Version* present = store_.find({subject_, number}); present != nullptr && present->id != *id_)
        return problem(Code::not_permitted,
                       fmt::format("Version {} of subject {} already exists with id {}. Delete it permanently first.",
                                   number, subject_, present->id));
    return std::pair(number, std::move(version));
}

Outcome<Change> Submission::register_version(bool force, const Presenter& present) const {
    MOLDAU_CHECK(check_subject(subject_));
    if (split_subject(subject_).name.empty())
        return problem(Code::invalid_subject, "The specified subject is not valid: it names only a context.");
    if (const auto known = look_up(false);
        known && (!id_ || id_ == known->version->id) && (!version_ || version_ == known->key.version) &&
        (!must_be_latest_ || find_version(store_, {subject_, latest_version}, false)->key == known->key)) {
        MOLDAU_TRY(response, registration_response(known->key.version, *known->version, present));
        return Change{std::move(response)};
    }
    MOLDAU_CHECK(check_writable(store_, subject_));
    const bool is_import = mode_in_force(store_, subject_) == "IMPORT";
    for (const Reference& reference : definition_.references)
        if (const VersionKey target = target_of(reference, context_); !is_import && store_.find(target)->is_deleted)
            return problem(Code::invalid_schema, fmt::format("Invalid schema: it references version {} of '{}', which "
                                                             "is deleted.",
                                                             target.version, target.subject));
    MOLDAU_TRY(added, is_import ? imported_version() : next_version(force));
    const auto& [number, version] = added;
    MOLDAU_TRY(response, registration_response(number, version, present));
    return Change{.response = std::move(response),
                  .records = {record_of({subject_, number}, version)},
                  .summary = fmt::format("registered version {} of '{}' with id {}", number, subject_, version.id)};
}

}  // namespace moldau::registry
