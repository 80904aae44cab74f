// /subjects, /compatibility and /contexts.

#include <algorithm>
#include <ranges>

#include <fmt/format.h>

#include "core/contracts.h"
#include "core/subject.h"
#include "core/submission.h"
#include "handlers.h"

namespace moldau::registry::handlers {
namespace {

/// Applies `deleted` and `deletedOnly`.
bool is_listed(const Call& call, bool is_deleted) {
    return call.flag("deletedOnly") ? is_deleted : !is_deleted || call.flag("deleted");
}

Outcome<Change> version_response(const Call& call, const Found& found) {
    MOLDAU_TRY(definition, call.present(found.version->stored));
    Json json;
    write_version(json, found, definition);
    return Change{json.take()};
}

Outcome<Found> version_of_path(const Call& call, bool with_deleted) {
    MOLDAU_TRY(key, call.version_key());
    return find_version(call.store, key, with_deleted);
}

Outcome<Submission> submission_of(const Call& call) {
    // A reference makes its target readable, so it needs the right to read it.
    if (call.is_visible_topic)
        if (const auto definition = read_definition(call.body))
            for (const Reference& reference : definition->references)
                if (!call.may_read(target_of(reference, split_subject(call.subject).context)))
                    return denied(fmt::format("Describe on the referenced subject '{}'", reference.target.subject));
    return Submission::read(call.store, call.schemas, call.subject, call.body, call.flag("normalize"));
}

Change verdict(const Call& call, const std::vector<std::string>& reasons) {
    Json json;
    json.begin_object().field("is_compatible", reasons.empty());
    if (call.flag("verbose")) {
        json.array_field("messages", reasons);
    }
    return {json.end_object().take()};
}

}  // namespace

Outcome<Change> list_subjects(const Call& call) {
    const std::string prefix = qualified_subject(
        call.request.argument("subjectPrefix").value_or(call.context.empty() ? ":*:" : ""), call.context);
    const bool lists_live = is_listed(call, false);
    const bool lists_deleted = is_listed(call, true);
    PagedList list(call);
    for (const auto& [subject, versions] : call.store.subjects()) {
        const bool is_deleted = std::ranges::all_of(versions | std::views::values, &Version::is_deleted);
        if ((is_deleted ? lists_deleted : lists_live) && has_subject_prefix(subject, prefix) && call.may_read(subject))
            if (Json* json = list.next()) json->value(subject);
    }
    return list.finish();
}

Outcome<Change> list_contexts(const Call& call) {
    std::set<std::string_view> contexts{"."};
    for (const auto& [subject, versions] : call.store.subjects())
        if (const std::string_view context = split_subject(subject).context; !context.empty() && call.may_read(subject))
            contexts.insert(context);
    PagedList list(call);
    for (const std::string_view context : contexts)
        if (context.starts_with(call.request.argument("contextPrefix").value_or("")))
            if (Json* json = list.next()) json->value(context);
    return list.finish();
}

Outcome<Change> list_subject_versions(const Call& call) {
    const bool is_signed = call.flag("deletedAsNegative");
    const auto all = list_versions(call.store, call.subject, is_signed || is_listed(call, true));
    if (all.empty()) return no_such_subject(call.subject);
    PagedList list(call);
    for (const Found& found : all)
        if (is_signed || is_listed(call, found.version->is_deleted))
            if (Json* json = list.next())
                json->value(is_signed && found.version->is_deleted ? -found.key.version : found.key.version);
    return list.finish();
}

Outcome<Change> get_version(const Call& call) {
    MOLDAU_TRY(found, version_of_path(call, call.flag("deleted")));
    return version_response(call, found);
}

Outcome<Change> get_version_text(const Call& call) {
    MOLDAU_TRY(found, version_of_path(call, call.flag("deleted")));
    MOLDAU_TRY(definition, call.present(found.version->stored));
    return Change{std::move(definition.text)};
}

Outcome<Change> get_referrers(const Call& call) {
    MOLDAU_TRY(found, version_of_path(call, true));
    std::set<SchemaId> ids;
    for (const VersionKey& referrer : call.store.referrers(found.key))
        if (const Version* version = call.store.find(referrer);
            (!version->is_deleted || call.flag("deleted")) && call.may_read(referrer))
            ids.insert(version->id);
    PagedList list(call);
    for (const SchemaId id : ids)
        if (Json* json = list.next()) json->value(id);
    return list.finish();
}

/// Returns the latest version whose metadata has all properties that the pairs of `key` and `value` name.
Outcome<Change> get_by_metadata(const Call& call) {
    std::vector<std::string_view> keys;
    std::vector<std::string_view> values;
    for (const auto& [name, text] : call.request.query) {
        if (name == "key") keys.emplace_back(text);
        if (name == "value") values.emplace_back(text);
    }
    if (keys.size() != values.size()) return problem(Code::bad_request, "Each 'key' needs one 'value'.");
    const auto all = list_versions(call.store, call.subject, call.flag("deleted"));
    if (all.empty()) return no_such_subject(call.subject);
    for (const Found& found : std::views::reverse(all)) {
        const auto has_property = [&](std::string_view key, std::string_view value) {
            return property_of(found.version->stored->definition.metadata, key) == value;
        };
        if (std::ranges::equal(keys, values, has_property)) return version_response(call, found);
    }
    return no_such_schema();
}

Outcome<Change> look_up(const Call& call) {
    MOLDAU_CHECK(find_version(call.store, {call.subject, latest_version}, call.flag("deleted")));
    MOLDAU_TRY(submission, submission_of(call));
    const auto found = submission.look_up(call.flag("deleted"));
    if (!found) return no_such_schema();
    return version_response(call, *found);
}

bool sends_readable_version(const Call& call) {
    const Outcome<Submission> submission = submission_of(call);
    const auto found = submission ? submission->look_up(false) : std::nullopt;
    return found && call.may_read(found->key);
}

Outcome<Change> check_version(const Call& call) {
    MOLDAU_TRY(key, call.version_key());
    const auto found = find_version(call.store, key, false);
    if (!found && key.version != latest_version)
        return problem(Code::no_such_version, fmt::format("Version {} not found.", key.version));
    MOLDAU_TRY(submission, submission_of(call));
    MOLDAU_CHECK(submission.check_defaults());
    return verdict(call, found ? submission.conflicts_with(*found) : std::vector<std::string>());
}

Outcome<Change> check_versions(const Call& call) {
    MOLDAU_TRY(submission, submission_of(call));
    MOLDAU_CHECK(submission.check_defaults());
    return verdict(call, submission.conflicts());
}

Outcome<Change> register_version(const Call& call) {
    MOLDAU_TRY(submission, submission_of(call));
    return submission.register_version(call.flag("force"),
                                       [&](const StoredPtr& stored) { return call.present(stored); });
}

Outcome<Change> remove_version(const Call& call) {
    MOLDAU_TRY(key, call.version_key());
    return delete_version(call.store, key, call.flag("permanent"));
}

Outcome<Change> remove_subject(const Call& call) {
    return delete_subject(call.store, call.subject, call.flag("permanent"));
}

}  // namespace moldau::registry::handlers
