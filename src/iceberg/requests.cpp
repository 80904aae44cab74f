#include <algorithm>

#include <fmt/format.h>

#include <moldau/base/json.h>
#include <moldau/iceberg/requests.h>

namespace moldau::iceberg {
namespace {

void write_properties(Json& json, std::string_view name, const Properties& properties) {
    json.key(name).begin_object();
    for (const auto& [key, value] : properties) json.field(key, value);
    json.end_object();
}

void update_properties(Json& json, const Properties& properties) {
    if (properties.empty()) return;
    write_properties(json.begin_object().field("action", "set-properties"), "updates", properties);
    json.end_object();
}

void require_number(Json& json, std::string_view type, std::string_view name, std::int64_t value) {
    json.begin_object().field("type", type).field(name, value).end_object();
}

void require_reference(Json& json, std::string_view name, std::optional<SnapshotId> snapshot) {
    json.begin_object().field("type", "assert-ref-snapshot-id").field("ref", name).key("snapshot-id");
    (snapshot ? json.value(snapshot->value()) : json.null()).end_object();
}

/// Leaves the array of requirements open.
Json begin_commit(const TableMetadata& table) {
    Json json;
    json.begin_object().key("requirements").begin_array();
    json.begin_object().field("type", "assert-table-uuid").field("uuid", table.uuid).end_object();
    return json;
}

Json& begin_updates(Json& json) {
    return json.end_array().key("updates").begin_array();
}

std::string end_commit(Json& json) {
    return json.end_array().end_object().take();
}

Properties summarize(const TableMetadata& table, const char* operation, const AddedData& added) {
    Properties summary;
    summary["operation"] = operation;
    summary["engine-name"] = engine_name;
    const std::pair<std::string_view, std::int64_t> counts[] = {
        {"data-files", added.files}, {"records", added.rows}, {"files-size", added.size_bytes},
        {"delete-files", 0},         {"position-deletes", 0}, {"equality-deletes", 0}};
    for (const auto& [name, count] : counts) {
        if (count > 0) summary[fmt::format("added-{}", name)] = fmt::to_string(count);
        const std::string total = fmt::format("total-{}", name);
        if (table.current_snapshot() == nullptr) summary[total] = fmt::to_string(count);
        if (table.totals.contains(total)) summary[total] = fmt::to_string(table.totals.at(total) + count);
    }
    return summary;
}

std::string snapshot_request(const TableMetadata& table, const Snapshot& snapshot, const Properties& summary,
                             const Properties& properties) {
    Json json = begin_commit(table);
    require_reference(json, "main", snapshot.parent);
    // A new schema may have a required column.
    require_number(json, "assert-current-schema-id", "current-schema-id", table.schema.id);

    begin_updates(json).begin_object().field("action", "add-snapshot").key("snapshot").begin_object();
    json.field("snapshot-id", snapshot.id.value());
    if (snapshot.parent) json.field("parent-snapshot-id", snapshot.parent->value());
    json.field("sequence-number", snapshot.sequence_number).field("timestamp-ms", snapshot.timestamp.value());
    json.field("manifest-list", snapshot.manifest_list).field("schema-id", table.schema.id);
    write_properties(json, "summary", summary);
    json.end_object().end_object();

    json.begin_object().field("action", "set-snapshot-ref").field("ref-name", "main").field("type", "branch");
    json.field("snapshot-id", snapshot.id.value());
    // The update replaces the whole branch, also its settings.
    if (const auto main = table.references.find("main"); main != table.references.end()) {
        const Reference& branch = main->second;
        if (branch.min_snapshots) json.field("min-snapshots-to-keep", *branch.min_snapshots);
        if (branch.max_snapshot_age_ms) json.field("max-snapshot-age-ms", *branch.max_snapshot_age_ms);
    }
    json.end_object();

    update_properties(json, properties);
    return end_commit(json);
}

}  // namespace

std::string create_request(std::string_view name, const Schema& schema, const PartitionSpec& spec,
                           Properties properties) {
    Json json;
    json.begin_object().field("name", name).key("schema").json(to_json(schema));
    json.key("partition-spec").begin_object().field("spec-id", spec.id).key("fields").json(to_json(spec)).end_object();
    properties["format-version"] = "2";
    write_properties(json.field("stage-create", false), "properties", properties);
    return json.end_object().take();
}

std::string schema_request(const TableMetadata& table, const SchemaUnion& united) {
    Json json = begin_commit(table);
    require_number(json, "assert-current-schema-id", "current-schema-id", table.schema.id);
    require_number(json, "assert-last-assigned-field-id", "last-assigned-field-id", table.last_column_id);
    update_properties(begin_updates(json), united.properties);
    if (united.schema.columns == table.schema.columns) return end_commit(json);
    Schema schema = united.schema;
    schema.id = static_cast<std::int32_t>(table.next_schema_id);
    json.begin_object().field("action", "add-schema").key("schema").json(to_json(schema));
    json.field("last-column-id", united.last_column_id).end_object();
    // -1 stands for the added schema, to which the catalog may give another id.
    json.begin_object().field("action", "set-current-schema").field("schema-id", -1).end_object();
    return end_commit(json);
}

std::string spec_request(const TableMetadata& table, const PartitionSpec& spec) {
    Json json = begin_commit(table);
    require_number(json, "assert-default-spec-id", "default-spec-id", table.spec.id);
    require_number(json, "assert-last-assigned-partition-id", "last-assigned-partition-id", table.last_partition_id);
    begin_updates(json);
    const bool is_new = std::ranges::count(table.specs, spec) == 0;
    if (is_new) {
        json.begin_object().field("action", "add-spec").key("spec").begin_object().field("spec-id", spec.id);
        json.key("fields").json(to_json(spec)).end_object().end_object();
    }
    json.begin_object().field("action", "set-default-spec").field("spec-id", is_new ? -1 : spec.id).end_object();
    return end_commit(json);
}

std::string properties_request(const TableMetadata& table, const Properties& properties) {
    Json json = begin_commit(table);
    update_properties(begin_updates(json), properties);
    return end_commit(json);
}

Snapshot next_snapshot(const TableMetadata& table, SnapshotId id, Timestamp now) {
    const Snapshot* parent = table.current_snapshot();
    // Catalogs reject a history whose times go backwards.
    return {.id = id,
            .parent = parent != nullptr ? std::optional(parent->id) : std::nullopt,
            .sequence_number = table.last_sequence_number + 1,
            .timestamp = std::max({now, table.updated_at, parent != nullptr ? parent->timestamp : now}),
            .is_ours = true};
}

std::string append_request(const TableMetadata& table, const Snapshot& snapshot, const AddedData& added,
                           const Properties& properties) {
    return snapshot_request(table, snapshot, summarize(table, "append", added), properties);
}

std::string merge_request(const TableMetadata& table, const Snapshot& snapshot) {
    return snapshot_request(table, snapshot, summarize(table, "replace", {}), {});
}

std::string expiry_request(const TableMetadata& table, std::span<const Snapshot> expired) {
    Json json = begin_commit(table);
    for (const auto& [name, reference] : table.references) require_reference(json, name, reference.snapshot);
    begin_updates(json);
    // Older releases of Iceberg accept only one id in an update.
    for (const Snapshot& snapshot : expired) {
        json.begin_object().field("action", "remove-snapshots").key("snapshot-ids");
        json.begin_array().value(snapshot.id.value()).end_array().end_object();
    }
    return end_commit(json);
}

}  // namespace moldau::iceberg
