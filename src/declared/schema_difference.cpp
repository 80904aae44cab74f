#include <algorithm>
#include <ranges>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <moldau/declared/schema_difference.h>
#include <moldau/schema/context.h>

namespace moldau::declared {

using namespace client;

namespace {

constexpr std::string_view default_level = "BACKWARD";

/// Returns the live versions of all contexts, with the full names of the subjects that they reference.
Outcome<std::vector<SchemaVersion>> list_all_versions(RegistryClient& registry) {
    MOLDAU_TRY(versions, registry.list(":*:", false));
    for (SchemaVersion& version : versions)
        for (SchemaReference& reference : version.schema.references)
            reference.subject = schema::referenced_subject(reference.subject, version.subject);
    return versions;
}

}  // namespace

Outcome<> SchemaDifference::load() {
    MOLDAU_TRY(versions, list_all_versions(registry_));
    for (SchemaVersion& each : versions)
        subjects_[each.subject].registered[each.version] = {
            .schema = std::move(each.schema), .subject = each.subject, .number = each.version, .is_looked_up = true};
    for (const auto& [name, state] : *declaration_.state.schemas.subjects) {
        std::vector<Version>& declared = subjects_[name].declared;
        for (const VersionState& version : state.versions)
            declared.push_back({.schema = version.schema, .subject = name, .place = version.place});
        for (std::size_t i = 1; i < declared.size(); ++i) declared[i].previous = &declared[i - 1];
    }
    return {};
}

Outcome<> SchemaDifference::compare_levels() {
    const SchemaStates& declared = declaration_.state.schemas;
    MOLDAU_TRY(global, registry_.config_in_force(""));
    const std::string global_level = declared.compatibility.value_or(global.level);
    if (global_level != global.level) {
        report_.change("schemaCompatibility", "", fmt::format("{} -> {}", global.level, global_level));
        new_levels_[""] = global_level;
    }
    if (!declared.subjects) return {};
    for (const auto& [name, state] : *declared.subjects) {
        MOLDAU_TRY(own, registry_.own_level(name));
        // A subject with any config of its own reports an inherited level too, so a level like the global one stays.
        if (state.compatibility && state.compatibility != own) {
            report_.change("subject", name,
                           fmt::format("compatibility {} -> {}", own.value_or("(default)"), *state.compatibility));
            new_levels_[name] = *state.compatibility;
        } else if (!state.compatibility && own && own != global_level &&
                   report_.prune("subject", name, fmt::format("compatibility {} -> (default)", *own))) {
            reset_levels_.push_back(name);
        }
        MOLDAU_TRY(in_force, registry_.config_in_force(name));
        if (!own && global_level != global.level) in_force.level = global_level;
        in_force.level = state.compatibility.value_or(in_force.level);
        subjects_[name].config = std::move(in_force);
    }
    return {};
}

SchemaDifference::Version* SchemaDifference::find_target(const Version& version, const SchemaReference& reference) {
    const auto found = subjects_.find(schema::referenced_subject(reference.subject, version.subject));
    if (found == subjects_.end()) return nullptr;
    auto& [registered, declared, planned, config] = found->second;
    const bool counts_in_file = !version.place.empty() && !declared.empty();
    if (reference.version == latest_version) return counts_in_file ? &declared.back() : &registered.rbegin()->second;
    if (counts_in_file && declaration_.state.schemas.subjects->at(found->first).is_history)
        return std::cmp_less_equal(reference.version, declared.size()) ? &declared[reference.version - 1] : nullptr;
    return registered.contains(reference.version) ? &registered.at(reference.version) : nullptr;
}

void SchemaDifference::link_references() {
    const auto link = [this](Version& version) {
        for (const SchemaReference& reference : version.schema.references) {
            version.targets.push_back(find_target(version, reference));
            if (version.targets.back() == nullptr && !version.place.empty())
                report_.problem(version.place,
                                fmt::format("the reference '{}' names a version of '{}' that neither the files nor the "
                                            "registry have",
                                            reference.name, reference.subject));
        }
    };
    for (auto& [name, subject] : subjects_) {
        for (auto& [number, version] : subject.registered) link(version);
        for (Version& version : subject.declared) link(version);
    }
}

schema::SchemaPtr SchemaDifference::parse(Version& version, std::size_t depth) {
    if (version.parsed) return version.parsed;
    const auto reject = [&](std::string_view message) {
        if (!version.place.empty() && report_.problems().empty()) report_.problem(version.place, message);
        return nullptr;
    };
    if (version.is_in_progress || depth > schema::max_references)
        return reject(fmt::format("the references form a cycle, or a chain of more than {}", schema::max_references));
    version.is_in_progress = true;
    std::vector<schema::Reference> references;
    for (std::size_t i = 0; i < version.targets.size(); ++i) {
        Version* target = version.targets[i];
        references.push_back({version.schema.references[i].name, target ? parse(*target, depth + 1) : nullptr});
        if (!references.back().schema) return reject("a schema that it references cannot be read");
    }
    version.is_in_progress = false;
    // Registries may hold invalid names. They are checked once a version turns out to be new.
    auto parsed =
        schema::parse(version.schema.format, version.schema.text, std::move(references), schema::Origin::registry);
    if (!parsed) return reject("the schema is invalid: " + parsed.error().message);
    return version.parsed = std::move(*parsed);
}

Outcome<> SchemaDifference::look_up(Version& version) {
    if (std::exchange(version.is_looked_up, true)) return {};
    SchemaText resolved = version.schema;
    for (std::size_t i = 0; i < version.targets.size(); ++i) {
        MOLDAU_CHECK(look_up(*version.targets[i]));
        if (!version.targets[i]->number) return {};
        resolved.references[i].version = *version.targets[i]->number;
    }
    const auto& registered = subjects_.at(version.subject).registered;
    if (registered.empty()) return {};
    for (const auto& [number, other] : registered)
        if (resolved.references.empty() && other.schema.references.empty() &&
            other.schema.text == version.parsed->text())
            version.number = number;
    if (version.number) return {};
    const Outcome<SchemaVersion> found = registry_.look_up(version.subject, resolved);
    if (!found && found.error().code != FailureKind::not_found)
        return failed(found.error().code, at_place(version.place, found.error().message));
    if (found) version.number = found->version;
    return {};
}

void SchemaDifference::check_compatibility(Version& version) {
    Subject& subject = subjects_.at(version.subject);
    const RegistryConfig& config = subject.config;
    std::vector<Version*> older;
    for (auto& [number, registered] : subject.registered) older.push_back(&registered);
    older.insert(older.end(), subject.planned.begin(), subject.planned.end());
    // A subject with an invalid version accepts further ones.
    if (config.validates && subject.registered.empty()) {
        const auto strict = schema::parse(version.schema.format, version.schema.text, version.parsed->references());
        if (!strict) report_.problem(version.place, "the schema is invalid: " + strict.error().message);
    }
    const schema::SchemaPtr latest = older.empty() ? nullptr : parse(*older.back());
    const std::vector<std::string> inherited = latest ? latest->invalid_defaults() : std::vector<std::string>();
    for (const std::string& mistake : version.parsed->invalid_defaults())
        if (config.validates && !std::ranges::binary_search(inherited, mistake))
            report_.problem(version.place, "the schema is invalid: " + mistake);
    // The registry decides by metadata, which a file does not have.
    if (config.has_groups) return;

    const bool is_full = config.level.starts_with("FULL");
    std::vector<std::string> reasons;
    for (Version* other : std::views::reverse(older)) {
        const schema::SchemaPtr old = parse(*other);
        if (old && (is_full || config.level.starts_with("BACKWARD")))
            reasons = can_read(*version.parsed, *old, schema::Direction::backward, config.policy);
        if (old && reasons.empty() && (is_full || config.level.starts_with("FORWARD")))
            reasons = can_read(*old, *version.parsed, schema::Direction::forward, config.policy);
        if (!reasons.empty() || !config.level.ends_with("TRANSITIVE")) break;
    }
    // An exported history may have been registered under another level, and a new subject has no records to protect.
    version.is_forced = !reasons.empty() && subject.registered.empty();
    if (!reasons.empty() && !version.is_forced)
        report_.problem(version.place, fmt::format("the schema does not meet the level {} of '{}': {}", config.level,
                                                   version.subject, fmt::join(reasons, ". ")));
}

void SchemaDifference::plan(Version& version) {
    if (version.number || version.is_planned) return;
    Subject& subject = subjects_.at(version.subject);
    const auto later = std::span(subject.declared).subspan(&version - subject.declared.data());
    if (version.is_in_progress ||
        std::ranges::any_of(later, [](const Version& each) { return each.number.has_value(); }))
        return report_.problem(version.place,
                               "this version is referenced, but cannot be registered in the order of "
                               "the file: a later version exists or is needed first");
    version.is_in_progress = true;
    // Its missing predecessors come first. A loop keeps long histories off the stack.
    Version* first = &version;
    while (first->previous != nullptr && !first->previous->number && !first->previous->is_planned)
        first = first->previous;
    for (; first != &version; ++first) plan(*first);
    for (Version* target : version.targets) plan(*target);
    version.is_in_progress = false;
    version.is_planned = true;
    check_compatibility(version);
    subject.planned.push_back(&version);
    new_versions_.push_back(&version);
    report_.create("schema", version.subject,
                   fmt::format("{} from {}{}", format_name(version.schema.format), version.place,
                               version.is_forced ? ", although it is incompatible with the version before" : ""));
}

void SchemaDifference::find_undeclared_subjects() {
    std::set<std::string> needed;
    std::vector<const Subject*> unvisited;
    const auto keep = [&](const std::string& name) {
        if (needed.insert(name).second) unvisited.push_back(&subjects_.at(name));
    };
    for (const auto& [name, subject] : subjects_)
        if (!subject.declared.empty() || matches_any(declaration_.kept.subjects, name)) keep(name);
    // The registry does not delete a referenced version.
    while (!unvisited.empty()) {
        const Subject& subject = *unvisited.back();
        unvisited.pop_back();
        std::vector<Version*> targets;
        for (const auto& [number, version] : subject.registered)
            std::ranges::copy(version.targets, back_inserter(targets));
        for (const Version& version : subject.declared) std::ranges::copy(version.targets, back_inserter(targets));
        for (const Version* target : targets)
            if (target != nullptr) keep(target->subject);
    }
    for (const auto& [name, subject] : subjects_)
        if (!needed.contains(name) && report_.prune("subject", name)) deleted_subjects_.insert(name);
}

Outcome<> SchemaDifference::compare() {
    MOLDAU_CHECK(compare_levels());
    if (!declaration_.state.schemas.subjects) return {};
    MOLDAU_CHECK(load());
    link_references();
    for (auto& [name, subject] : subjects_)
        for (Version& version : subject.declared)
            if (!report_.problems().empty() || !parse(version)) return {};
    for (auto& [name, subject] : subjects_)
        for (Version& version : subject.declared) MOLDAU_CHECK(look_up(version));
    // Versions before the newest registered one are left out, because they would become the latest.
    for (auto& [name, subject] : subjects_) {
        if (subject.declared.empty()) continue;
        Version& last = subject.declared.back();
        plan(last);
        if (last.number && *last.number < subject.registered.rbegin()->first)
            report_.warn(at_place(
                last.place,
                fmt::format("this is version {} of subject {}, but the registry's newer version {} stays the latest",
                            *last.number, name, subject.registered.rbegin()->first)));
    }
    find_undeclared_subjects();
    return {};
}

Outcome<> SchemaDifference::register_schemas() {
    for (const auto& [subject, level] : new_levels_) MOLDAU_CHECK(registry_.set_level(subject, level));
    for (Version* version : new_versions_) {
        for (std::size_t i = 0; i < version->targets.size(); ++i)
            version->schema.references[i].version = *version->targets[i]->number;
        const Outcome<SchemaVersion> added =
            registry_.add(version->subject, version->schema, false, version->is_forced);
        if (!added) return failed(added.error().code, at_place(version->place, added.error().message));
        version->number = added->version;
    }
    return {};
}

Outcome<> SchemaDifference::prune() {
    for (const std::string& subject : reset_levels_) MOLDAU_CHECK(registry_.set_level(subject, std::nullopt));
    // A subject can go only after those that reference it, so each round deletes those that it can.
    while (!deleted_subjects_.empty()) {
        std::optional<Failure> failure;
        const std::size_t deleted = std::erase_if(deleted_subjects_, [&](const std::string& subject) {
            const auto removed = registry_.remove(subject, std::nullopt, false);
            if (!removed) failure = removed.error();
            return removed || removed.error().code == FailureKind::not_found;
        });
        if (deleted == 0) return std::unexpected(*failure);
    }
    return {};
}

Outcome<SchemaStates> fetch_schema_states(RegistryClient& registry, std::vector<std::string>& notes) {
    SchemaStates states;
    MOLDAU_TRY(global, registry.config_in_force(""));
    if (global.level != default_level) states.compatibility = global.level;
    MOLDAU_TRY(versions, list_all_versions(registry));
    auto& subjects = states.subjects.emplace();
    std::map<std::pair<std::string, std::int32_t>, std::int32_t> positions;
    std::set<std::string> with_contract;
    for (SchemaVersion& each : versions) {
        std::vector<VersionState>& history = subjects[each.subject].versions;
        history.push_back({std::move(each.schema)});
        positions[{each.subject, each.version}] = static_cast<std::int32_t>(history.size());
        if (each.has_contract) with_contract.insert(each.subject);
    }
    for (auto& [name, subject] : subjects) {
        MOLDAU_TRY(level, registry.own_level(name));
        subject.compatibility = std::move(level);
        subject.is_history = true;
        for (VersionState& version : subject.versions)
            for (SchemaReference& reference : version.schema.references)
                if (const auto found = positions.find({reference.subject, reference.version}); found != positions.end())
                    reference.version = found->second;
    }
    if (!with_contract.empty())
        notes.push_back(fmt::format("the metadata and rules of these subjects are not exported: {}",
                                    fmt::join(with_contract, ", ")));
    return states;
}

}  // namespace moldau::declared
