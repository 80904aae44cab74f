#include "versions.h"

#include <algorithm>
#include <ranges>

#include <fmt/format.h>

#include <moldau/base/number.h>
#include <moldau/base/result.h>

#include "settings.h"
#include "subject.h"

namespace moldau::registry {
namespace {

/// `leaving`: a subject whose own references do not count, because it is deleted too.
Outcome<> check_unreferenced(const Store& store, const VersionKey& key, std::string_view leaving = {}) {
    for (const VersionKey& referrer : store.referrers(key))
        if (referrer.subject != leaving && !store.find(referrer)->is_deleted)
            return problem(
                Code::still_referenced,
                fmt::format(
                    "One or more references exist to the schema {{magic=1,keytype=SCHEMA,subject={},version={}}}.",
                    key.subject, key.version));
    return {};
}

/// Compaction removes the records of permanently deleted versions. Without this record their ids would be given again.
Record record_of_highest_id(const Store& store, std::string_view subject) {
    const std::string_view context = split_subject(subject).context;
    return highest_id_record(context, store.highest_id(context), store.id_floor(context));
}

}  // namespace

Outcome<std::int32_t> parse_version(std::string_view text) {
    const auto number = text == "latest" ? latest_version : parse_number<std::int32_t>(text);
    if (number && (*number > 0 || *number == latest_version)) return *number;
    return problem(Code::invalid_version,
                   fmt::format("The specified version '{}' is not a valid version id. Allowed values are between [1, "
                               "2^31-1] and the string \"latest\"",
                               text));
}

std::unexpected<Problem> no_such_subject(std::string_view subject) {
    return problem(Code::no_such_subject, fmt::format("Subject '{}' not found.", subject));
}

std::unexpected<Problem> no_such_schema() {
    return problem(Code::no_such_schema, "Schema not found");
}

std::vector<Found> list_versions(const Store& store, const std::string& subject, bool with_deleted) {
    std::vector<Found> list;
    for (const auto& [number, version] : store.versions(subject))
        if (with_deleted || !version.is_deleted) list.push_back({{subject, number}, &version});
    return list;
}

Outcome<Found> find_version(const Store& store, const VersionKey& key, bool with_deleted) {
    const auto is_visible = [&](const Version& version) { return with_deleted || !version.is_deleted; };
    if (const Version* version = store.find(key); version != nullptr && is_visible(*version))
        return Found{key, version};
    for (const auto& [number, version] : std::views::reverse(store.versions(key.subject))) {
        if (!is_visible(version)) continue;
        if (key.version == latest_version) return Found{{key.subject, number}, &version};
        return problem(Code::no_such_version, fmt::format("Version {} not found.", key.version));
    }
    return no_such_subject(key.subject);
}

void write_version(Json& json, const Found& found, const Definition& definition) {
    const Version& version = *found.version;
    json.begin_object().field("subject", found.key.subject).field("version", found.key.version);
    json.field("id", version.id).field("guid", version.stored->guid());
    write_definition(json, definition, definition.text);
    if (version.is_deleted) json.field("deleted", true);
    json.end_object();
}

Outcome<Change> delete_version(const Store& store, const VersionKey& key, bool is_permanent) {
    MOLDAU_CHECK(check_writable(store, key.subject));
    MOLDAU_TRY(found, find_version(store, key, is_permanent || key.version != latest_version));
    const std::string name = fmt::format("Subject '{}' Version {}", key.subject, found.key.version);
    if (is_permanent && !found.version->is_deleted)
        return problem(Code::version_not_soft_deleted,
                       name + " was not deleted first before being permanently deleted");
    if (!is_permanent && found.version->is_deleted)
        return problem(Code::version_soft_deleted,
                       name + " was soft deleted. Set permanent=true to delete permanently");
    MOLDAU_CHECK(check_unreferenced(store, found.key));
    Change change{.response = std::to_string(found.key.version),
                  .summary = fmt::format("{}deleted version {} of '{}'", is_permanent ? "permanently " : "",
                                         found.key.version, key.subject)};
    if (is_permanent) {
        change.records.push_back(record_of_highest_id(store, key.subject));
        store.add_tombstones({KeyType::schema, key.subject, found.key.version}, change.records);
        return change;
    }
    Version deleted = *found.version;
    deleted.is_deleted = true;
    change.records.push_back(record_of(found.key, deleted));
    return change;
}

Outcome<Change> delete_subject(const Store& store, const std::string& subject, bool is_permanent) {
    MOLDAU_CHECK(check_writable(store, subject));
    const std::vector<Found> all = list_versions(store, subject, true);
    const std::vector<Found> live = list_versions(store, subject, false);
    if (all.empty()) return no_such_subject(subject);
    if (is_permanent && !live.empty())
        return problem(Code::subject_not_soft_deleted,
                       fmt::format("Subject '{}' was not deleted first before being permanently deleted", subject));
    if (!is_permanent && live.empty())
        return problem(Code::subject_soft_deleted,
                       fmt::format("Subject '{}' was soft deleted.Set permanent=true to delete permanently", subject));
    Json numbers;
    numbers.begin_array();
    for (const Found& found : is_permanent ? all : live) {
        MOLDAU_CHECK(check_unreferenced(store, found.key, subject));
        numbers.value(found.key.version);
    }
    Change change{.response = numbers.end_array().take(),
                  .summary = fmt::format("{}deleted subject '{}'", is_permanent ? "permanently " : "", subject)};
    if (is_permanent) {
        change.records.push_back(record_of_highest_id(store, subject));
        for (const Found& found : all)
            store.add_tombstones({KeyType::schema, subject, found.key.version}, change.records);
        for (const KeyType type : {KeyType::config, KeyType::mode})
            if (store.settings(type).contains(subject)) store.add_tombstones({type, subject}, change.records);
        return change;
    }
    // It covers deleted versions too, because compaction removes the earlier record of this key.
    Json value;
    value.begin_object().field("subject", subject).field("version", all.back().key.version).end_object();
    change.records.push_back({Key{KeyType::delete_subject, subject}.text(), value.take()});
    return change;
}

Outcome<Change> update_highest_id(const Store& store, std::string_view context, SchemaId id) {
    MOLDAU_CHECK(check_subject(join_subject({context, ""})));
    MOLDAU_CHECK(check_writable(store, join_subject({context, ""})));
    if (const SchemaId used = store.highest_used_id(context); id < used) {
        const VersionKey& user = *store.find_id(context, used)->users.begin();
        return problem(Code::not_permitted,
                       fmt::format("Version {} of subject '{}' has the id {}. Delete it permanently first, or name an "
                                   "id that is not lower.",
                                   user.version, user.subject, used));
    }
    // No registry gives as many ids as lie between this one and the imported ones.
    constexpr SchemaId max_lowered_id = max_ordinary_id - 100'000'000;
    const SchemaId floor = store.id_floor(context);
    const SchemaId highest = store.highest_id(context);
    if (id < floor || (id < highest && id > max_lowered_id))
        return problem(Code::not_permitted,
                       fmt::format("The ids up to {} may have been given, and records may still carry them. No id is "
                                   "given twice.",
                                   id < floor ? floor : highest));
    return Change{.response = Json().begin_object().field("id", id).end_object().take(),
                  .records = {highest_id_record(context, id, floor)},
                  .summary = fmt::format("changed the highest id of the context '{}' from {} to {}",
                                         context.empty() ? "." : context, highest, id)};
}

}  // namespace moldau::registry
