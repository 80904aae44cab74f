#include <algorithm>

#include <boost/json/serialize.hpp>
#include <fmt/format.h>

#include <moldau/base/json.h>
#include <moldau/base/number.h>
#include <moldau/base/text.h>
#include <moldau/iceberg/schema_union.h>
#include <moldau/iceberg/table_metadata.h>

#include "metadata_json.h"
#include "schema_json.h"

namespace moldau::iceberg {
namespace {

// Iceberg reserves the ids above it. Sums with the numbers below cannot overflow.
constexpr std::int32_t max_column_id = INT32_MAX - 1'000'000;
constexpr std::int64_t max_count = INT64_MAX / 2;

std::unexpected<Error> malformed(std::string_view name) {
    return fail(Errc::corrupt, fmt::format("the table's metadata has no valid {}; restore it in the catalog", name));
}

/// Returns the element of the array `list` whose member `id_name` equals the table's member `choice`.
const JsonValue* find_chosen(const JsonValue& table, std::string_view list, std::string_view id_name,
                             std::string_view choice) {
    const std::optional<std::int32_t> id = id_member(table, choice);
    for (const JsonValue& element : elements_of(table, list))
        if (id && id_member(element, id_name) == id) return &element;
    return nullptr;
}

Result<PartitionSpec> parse_spec(const JsonValue& json) {
    const std::optional<std::int32_t> spec_id = id_member(json, "spec-id");
    if (!spec_id) return malformed("spec-id");
    PartitionSpec spec{*spec_id, {}};
    for (const JsonValue& field : elements_of(json, "fields")) {
        const auto name = string_member(field, "name");
        const auto transform = string_member(field, "transform");
        const auto source_id = id_member(field, "source-id");
        const auto id = id_member(field, "field-id");
        if (!name || !transform || !source_id || !id) return malformed("partition field");
        spec.fields.push_back({std::string(*name), std::string(*transform), *source_id, *id});
    }
    return spec;
}

Result<> parse_references(const JsonValue& json, TableMetadata& table) {
    for (const auto& [name, reference] : object_member(json, "refs")) {
        const auto id = integer_member(reference, "snapshot-id");
        if (!id) return malformed("branch or tag");
        table.references[std::string(name)] = {SnapshotId(*id), string_member(reference, "type") != "tag",
                                               integer_member(reference, "min-snapshots-to-keep"),
                                               integer_member(reference, "max-snapshot-age-ms")};
    }
    if (const std::int64_t id = integer_member(json, "current-snapshot-id").value_or(-1); id != -1)
        table.references.emplace("main", Reference{SnapshotId(id)});
    return {};
}

void parse_totals(const JsonValue& snapshot, TableMetadata& table) {
    for (const auto& [name, text] : object_member(snapshot, "summary")) {
        if (!name.starts_with("total-") || !text.is_string()) continue;
        const auto total = parse_number<std::int64_t>(text.get_string());
        if (total && *total <= max_count) table.totals[std::string(name)] = *total;
    }
}

Result<> parse_snapshots(const JsonValue& json, TableMetadata& table) {
    const auto main = table.references.find("main");
    for (const JsonValue& element : elements_of(json, "snapshots")) {
        const auto id = integer_member(element, "snapshot-id");
        const auto timestamp = integer_member(element, "timestamp-ms");
        if (!id || !timestamp || *timestamp < 0) return malformed("snapshot");
        Snapshot& snapshot = table.snapshots[SnapshotId(*id)];
        snapshot.id = SnapshotId(*id);
        if (const auto parent = integer_member(element, "parent-snapshot-id")) snapshot.parent = SnapshotId(*parent);
        snapshot.sequence_number = integer_member(element, "sequence-number").value_or(0);
        snapshot.timestamp = Timestamp(*timestamp);
        snapshot.manifest_list = string_member(element, "manifest-list").value_or("");
        snapshot.is_ours = string_member(member(element, "summary"), "engine-name") == engine_name;
        if (main != table.references.end() && main->second.snapshot == snapshot.id) parse_totals(element, table);
    }
    for (const auto& [name, reference] : table.references)
        if (!table.snapshots.contains(reference.snapshot)) return malformed(fmt::format("snapshot for {:?}", name));
    return {};
}

}  // namespace

const Snapshot* TableMetadata::current_snapshot() const {
    const auto main = references.find("main");
    return main == references.end() ? nullptr : &snapshots.at(main->second.snapshot);
}

std::int64_t TableMetadata::number_property(std::string_view name, std::int64_t fallback) const {
    const auto found = properties.find(name);
    return found == properties.end() ? fallback : parse_number<std::int64_t>(found->second).value_or(fallback);
}

bool TableMetadata::flag_property(std::string_view name, bool fallback) const {
    const auto found = properties.find(name);
    const std::string text = found == properties.end() ? "" : lower_case(found->second);
    return text == "true" || (text != "false" && fallback);
}

Result<TableMetadata> read_metadata(const JsonValue& json) {
    const auto version = integer_member(json, "format-version");
    if (!version) return malformed("format-version");
    if (*version != 2)
        return fail(Errc::unsupported,
                    fmt::format("the table has format version {}, and only 2 is written; {}", *version,
                                *version < 2 ? "set its property format-version to 2"
                                             : "set moldau.table.name to start a new table"));
    TableMetadata table;
    table.uuid = string_member(json, "table-uuid").value_or("");
    if (table.uuid.empty()) return malformed("table-uuid");
    table.location = string_member(json, "location").value_or("");
    while (table.location.ends_with('/')) table.location.pop_back();
    if (table.location.empty()) return malformed("location");
    table.last_sequence_number = integer_member(json, "last-sequence-number").value_or(-1);
    if (table.last_sequence_number < 0 || table.last_sequence_number > max_count)
        return malformed("last-sequence-number");
    table.updated_at = Timestamp(integer_member(json, "last-updated-ms").value_or(0));
    table.last_column_id = id_member(json, "last-column-id").value_or(INT32_MAX);
    if (table.last_column_id > max_column_id) return malformed("last-column-id");

    const JsonValue* schema_json = find_chosen(json, "schemas", "schema-id", "current-schema-id");
    if (schema_json == nullptr) return malformed("current-schema-id");
    auto schema = parse_schema(*schema_json);
    if (!schema) return malformed(fmt::format("schema ({})", schema.error().message));
    table.schema = std::move(*schema);
    for (const JsonValue& element : elements_of(json, "schemas"))
        table.next_schema_id =
            std::max(table.next_schema_id, std::int64_t{1} + id_member(element, "schema-id").value_or(0));
    const JsonValue* spec_json = find_chosen(json, "partition-specs", "spec-id", "default-spec-id");
    if (spec_json == nullptr) return malformed("default-spec-id");
    MOLDAU_TRY(spec, parse_spec(*spec_json));
    table.spec = std::move(spec);
    for (const JsonValue& element : elements_of(json, "partition-specs"))
        if (auto other = parse_spec(element)) table.specs.push_back(std::move(*other));
    table.last_partition_id = id_member(json, "last-partition-id").value_or(no_partition_id);

    for (const auto& [name, value] : object_member(json, "properties"))
        if (value.is_string()) table.properties[std::string(name)] = std::string_view(value.get_string());
    for (const char* name : {"schemas", "properties"})
        table.schemas_bytes += boost::json::serialize(member(json, name)).size();
    MOLDAU_CHECK(parse_references(json, table));
    MOLDAU_CHECK(parse_snapshots(json, table));
    return table;
}

Result<TableMetadata> parse_metadata(std::string_view text) {
    const Result<JsonValue> json = parse_json(text);
    if (!json) return malformed(fmt::format("JSON ({})", json.error().message));
    return read_metadata(*json);
}

std::string to_json(const PartitionSpec& spec) {
    Json json;
    json.begin_array();
    for (const PartitionField& field : spec.fields) {
        json.begin_object().field("name", field.name).field("transform", field.transform);
        json.field("source-id", field.source_id).field("field-id", field.id).end_object();
    }
    return json.end_array().take();
}

}  // namespace moldau::iceberg
