#include <fmt/format.h>

#include <moldau/base/base64.h>
#include <moldau/base/json.h>
#include <moldau/base/json_reader.h>
#include <moldau/base/number.h>
#include <moldau/tiering/backup.h>

namespace moldau::tiering {
namespace {

constexpr std::int64_t backup_version = 1;
constexpr std::string_view backup_suffix = ".json";

std::unexpected<Error> invalid_member(std::string_view name) {
    return fail(Errc::corrupt, fmt::format("the backup has no valid '{}'", name));
}

void write_offsets(Json& json, const Backup::Offsets& offsets) {
    json.begin_array();
    for (const auto& [index, offset] : offsets) json.begin_array().value(index).value(offset.value()).end_array();
    json.end_array();
}

Result<const boost::json::array*> array_in(const boost::json::value& object, std::string_view name) {
    const boost::json::value* found = object.is_object() ? object.get_object().if_contains(name) : nullptr;
    if (found == nullptr || !found->is_array()) return invalid_member(name);
    return &found->get_array();
}

/// The reverse of Json::bytes_field().
Result<std::optional<std::string>> optional_bytes_in(const boost::json::value& object, std::string_view name) {
    if (const auto text = string_member(object, name)) return std::string(*text);
    const auto encoded = string_member(object, fmt::format("{}_base64", name));
    if (!encoded) return std::nullopt;
    std::optional<std::string> bytes = decode_base64(*encoded);
    if (!bytes) return invalid_member(name);
    return bytes;
}

Result<std::string> bytes_in(const boost::json::value& object, std::string_view name) {
    MOLDAU_TRY(bytes, optional_bytes_in(object, name));
    if (!bytes) return invalid_member(name);
    return std::move(*bytes);
}

Result<Backup::Offsets> offsets_in(const boost::json::value& object, std::string_view name) {
    MOLDAU_TRY(pairs, array_in(object, name));
    Backup::Offsets offsets;
    for (const boost::json::value& each : *pairs) {
        const boost::json::array* pair = each.if_array();
        if (pair == nullptr || pair->size() != 2 || !pair->front().is_int64() || !pair->back().is_int64() ||
            !std::in_range<std::int32_t>(pair->front().get_int64()))
            return invalid_member(name);
        offsets[static_cast<std::int32_t>(pair->front().get_int64())] = Offset(pair->back().get_int64());
    }
    return offsets;
}

Result<> read_backup_topics(const boost::json::value& root, Backup& backup) {
    MOLDAU_TRY(topics, array_in(root, "topics"));
    for (const boost::json::value& topic : *topics) {
        MOLDAU_TRY(name, bytes_in(topic, "name"));
        const std::optional<Uuid> id = Uuid::parse(string_member(topic, "id").value_or(""));
        if (!id) return invalid_member("id");
        MOLDAU_TRY(starts, offsets_in(topic, "log_starts"));
        backup.topics[name] = {*id, std::move(starts)};
    }
    return {};
}

Result<> read_backup_groups(const boost::json::value& root, Backup& backup) {
    MOLDAU_TRY(groups, array_in(root, "groups"));
    for (const boost::json::value& group : *groups) {
        MOLDAU_TRY(id, bytes_in(group, "id"));
        backup.groups[id].is_share = string_member(group, "type") == "share";
        MOLDAU_TRY(topics, array_in(group, "topics"));
        for (const boost::json::value& topic : *topics) {
            MOLDAU_TRY(name, bytes_in(topic, "name"));
            MOLDAU_TRY(offsets, offsets_in(topic, "offsets"));
            backup.groups[id].offsets[name] = std::move(offsets);
        }
    }
    return {};
}

Result<> read_backup_schemas(const boost::json::value& root, Backup& backup) {
    MOLDAU_TRY(records, array_in(root, "schemas"));
    for (const boost::json::value& record : *records) {
        MOLDAU_TRY(key, bytes_in(record, "key"));
        MOLDAU_TRY(value, optional_bytes_in(record, "value"));
        backup.schemas.push_back({std::move(key), std::move(value)});
    }
    return {};
}

}  // namespace

std::string write_backup(const Backup& backup) {
    Json json;
    json.begin_object().field("version", backup_version).field("cluster_id", backup.cluster_id);
    json.bytes_field("declaration", bytes_of(backup.declaration)).key("topics").begin_array();
    for (const auto& [name, topic] : backup.topics) {
        json.begin_object().field("name", name).field("id", topic.id.to_string()).key("log_starts");
        write_offsets(json, topic.log_starts);
        json.end_object();
    }
    json.end_array().key("groups").begin_array();
    for (const auto& [id, group] : backup.groups) {
        json.begin_object().bytes_field("id", bytes_of(id)).field("type", group.is_share ? "share" : "consumer");
        json.key("topics").begin_array();
        for (const auto& [name, offsets] : group.offsets) {
            write_offsets(json.begin_object().field("name", name).key("offsets"), offsets);
            json.end_object();
        }
        json.end_array().end_object();
    }
    json.end_array().key("schemas").begin_array();
    for (const auto& [key, value] : backup.schemas) {
        json.begin_object().bytes_field("key", bytes_of(key));
        json.bytes_field("value", value ? std::optional(bytes_of(*value)) : std::nullopt).end_object();
    }
    return json.end_array().end_object().take() + "\n";
}

Result<Backup> parse_backup(std::string_view text) {
    const Result<boost::json::value> root = parse_json(text);
    if (!root) return fail(Errc::corrupt, "the backup is no JSON: " + root.error().message);
    const std::optional<std::int64_t> version = integer_member(*root, "version");
    if (!version) return invalid_member("version");
    if (version != backup_version) return fail(Errc::unsupported, "a later release of Moldau has written the backup");
    MOLDAU_TRY(cluster_id, bytes_in(*root, "cluster_id"));
    MOLDAU_TRY(declaration, bytes_in(*root, "declaration"));
    Backup backup{std::move(cluster_id), std::move(declaration)};
    MOLDAU_CHECK(read_backup_topics(*root, backup));
    MOLDAU_CHECK(read_backup_groups(*root, backup));
    MOLDAU_CHECK(read_backup_schemas(*root, backup));
    return backup;
}

std::string backup_folder(TopicId owner) {
    return fmt::format("{}{}/backups/", own_objects_folder, owner);
}

std::string BackupName::key() const {
    return fmt::format("{}{:020}{}", backup_folder(owner), time.value(), backup_suffix);
}

std::optional<BackupName> parse_backup_name(std::string_view key) {
    constexpr std::size_t id_size = 22;
    if (!key.starts_with(own_objects_folder) || !key.ends_with(backup_suffix)) return std::nullopt;
    const std::optional<Uuid> owner = Uuid::parse(key.substr(own_objects_folder.size(), id_size));
    const std::string_view file = key.substr(key.rfind('/') + 1);
    const auto time = parse_number<std::int64_t>(file.substr(0, file.size() - backup_suffix.size()));
    if (!owner || !time) return std::nullopt;
    const BackupName name{*owner, Timestamp(*time)};
    return name.key() == key ? std::optional(name) : std::nullopt;
}

}  // namespace moldau::tiering
