// /schemas.

#include <algorithm>

#include <fmt/format.h>

#include <moldau/base/number.h>

#include "core/contracts.h"
#include "core/subject.h"
#include "handlers.h"

namespace moldau::registry::handlers {
namespace {

bool may_read_id(const Call& call, const IdEntry& entry) {
    return !call.is_visible_topic ||
           std::ranges::any_of(entry.users, [&](const VersionKey& user) { return call.may_read(user); });
}

/// The query's `subject` selects the context.
Outcome<const IdEntry*> entry_of_path(const Call& call) {
    const auto id = parse_number<SchemaId>(call.request.parameter("id"));
    if (!id) return problem(Code::no_such_path, "HTTP 404 Not Found");
    const std::string subject = qualified_subject(call.request.argument("subject").value_or(""), call.context);
    const IdEntry* entry = call.store.find_id(split_subject(subject).context, *id);
    if (entry == nullptr) return problem(Code::no_such_schema, fmt::format("Schema {} not found", *id));
    if (!may_read_id(call, *entry)) return denied(fmt::format("Describe on the subjects of schema {}", *id));
    return entry;
}

/// Returns the versions of an id that the caller may see.
std::vector<VersionKey> listed_users(const Call& call, const IdEntry& entry) {
    const bool with_deleted = call.flag("deleted");
    std::vector<VersionKey> users;
    for (const VersionKey& user : entry.users)
        if ((with_deleted || !call.store.find(user)->is_deleted) && call.may_read(user)) users.push_back(user);
    return users;
}

Change subject_list(const Call& call, const IdEntry& entry) {
    PagedList list(call);
    std::string_view previous;
    for (const VersionKey& user : listed_users(call, entry))
        if (std::exchange(previous, user.subject) != user.subject)
            if (Json* json = list.next()) json->value(user.subject);
    return list.finish();
}

Outcome<Change> schema_response(const Call& call, const IdEntry& entry) {
    const StoredPtr& stored = entry.stored;
    MOLDAU_TRY(definition, call.present(stored));
    Json json;
    json.begin_object().field("guid", stored->guid());
    write_definition(json, definition, definition.text);
    // Karapace's REST proxy asks for it.
    if (call.flag("includeSubjects")) json.key("subjects").json(subject_list(call, entry).response);
    if (call.flag("fetchMaxId")) json.field("maxId", call.store.highest_id(stored->context));
    return Change{json.end_object().take()};
}

}  // namespace

Outcome<Change> list_types(const Call& /*call*/) {
    return Change{R"(["JSON","PROTOBUF","AVRO"])"};
}

Outcome<Change> list_schemas(const Call& call) {
    const std::string prefix = qualified_subject(call.request.argument("subjectPrefix").value_or(""), call.context);
    const bool with_deleted = call.flag("deleted");
    const bool is_latest_only = call.flag("latestOnly");
    const std::string_view rule_type = call.request.argument("ruleType").value_or("");
    PagedList list(call);
    for (const auto& [subject, versions] : call.store.subjects()) {
        if (!has_subject_prefix(subject, prefix) || !call.may_read(subject)) continue;
        const std::vector<Found> all = list_versions(call.store, subject, with_deleted);
        for (const Found& found : all) {
            const Definition& definition = found.version->stored->definition;
            if (is_latest_only && &found != &all.back()) continue;
            if (!rule_type.empty() && !has_rule_of_type(definition.rule_set, rule_type)) continue;
            if (Json* json = list.next()) write_version(*json, found, definition);
        }
    }
    return list.finish();
}

Outcome<Change> get_by_id(const Call& call) {
    MOLDAU_TRY(entry, entry_of_path(call));
    return schema_response(call, *entry);
}

Outcome<Change> get_text_by_id(const Call& call) {
    MOLDAU_TRY(entry, entry_of_path(call));
    MOLDAU_TRY(definition, call.present(entry->stored));
    return Change{std::move(definition.text)};
}

Outcome<Change> get_subjects_of_id(const Call& call) {
    MOLDAU_TRY(entry, entry_of_path(call));
    return subject_list(call, *entry);
}

Outcome<Change> get_versions_of_id(const Call& call) {
    MOLDAU_TRY(entry, entry_of_path(call));
    PagedList list(call);
    for (const VersionKey& user : listed_users(call, *entry))
        if (Json* json = list.next())
            json->begin_object().field("subject", user.subject).field("version", user.version).end_object();
    return list.finish();
}

Outcome<Change> get_by_guid(const Call& call) {
    const auto entries = call.store.find_guid(lower_case(call.request.parameter("guid")));
    if (entries.empty()) return no_such_schema();
    for (const IdEntry* entry : entries)
        if (may_read_id(call, *entry)) return schema_response(call, *entry);
    return denied("Describe on the subjects of this schema");
}

Outcome<Change> get_ids_of_guid(const Call& call) {
    PagedList list(call);
    for (const IdEntry* entry : call.store.find_guid(lower_case(call.request.parameter("guid")))) {
        const std::string& context = entry->stored->context;
        if (Json* json = may_read_id(call, *entry) ? list.next() : nullptr)
            json->begin_object()
                .field("context", context.empty() ? "." : context)
                .field("id", call.store.find(*entry->users.begin())->id)
                .end_object();
    }
    return list.finish();
}

Outcome<Change> put_highest_id(const Call& call) {
    const SchemaId id = number_of(call.body, "id").value_or(-1);
    if (id < 0) return problem(Code::unprocessable, "'id' must be an integer from 0 to 2147483647.");
    return update_highest_id(call.store, call.context, id);
}

}  // namespace moldau::registry::handlers
