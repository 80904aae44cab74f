#include <algorithm>
#include <set>

#include <boost/json/serialize.hpp>
#include <fmt/format.h>

#include <moldau/base/json.h>
#include <moldau/iceberg/metadata_updates.h>

#include "metadata_json.h"
#include "schema_json.h"

namespace moldau::iceberg {
namespace {

constexpr std::int64_t default_earlier_files = 100;

std::unexpected<Error> bad_request(std::string_view problem) {
    return fail(Errc::invalid, fmt::format("a directory of tables cannot apply the request: {}", problem));
}

std::unexpected<Error> conflict(std::string_view condition) {
    return fail(Errc::exists, fmt::format("the table has changed meanwhile ({}); load it again", condition));
}

std::int32_t highest_id(std::span<const Column> columns) {
    std::int32_t highest = 0;
    for (const Column& column : columns) highest = std::max({highest, column.id, highest_id(column.children)});
    return highest;
}

std::string uuid_text(Uuid id) {
    id.bytes[6] = (id.bytes[6] & 0x0f) | 0x40;
    id.bytes[8] = (id.bytes[8] & 0x3f) | 0x80;
    std::string text;
    for (std::size_t i = 0; i < id.bytes.size(); ++i)
        text += fmt::format("{}{:02x}", i == 4 || i == 6 || i == 8 || i == 10 ? "-" : "", id.bytes[i]);
    return text;
}

Result<> check_requirement(const TableMetadata& table, const JsonValue& requirement) {
    const std::string_view type = string_member(requirement, "type").value_or("");
    bool holds = false;
    if (type == "assert-table-uuid") {
        holds = string_member(requirement, "uuid") == table.uuid;
    } else if (type == "assert-current-schema-id") {
        holds = id_member(requirement, "current-schema-id") == table.schema.id;
    } else if (type == "assert-last-assigned-field-id") {
        holds = id_member(requirement, "last-assigned-field-id") == table.last_column_id;
    } else if (type == "assert-default-spec-id") {
        holds = id_member(requirement, "default-spec-id") == table.spec.id;
    } else if (type == "assert-last-assigned-partition-id") {
        holds = id_member(requirement, "last-assigned-partition-id") == table.last_partition_id;
    } else if (type == "assert-ref-snapshot-id") {
        const auto reference = table.references.find(string_member(requirement, "ref").value_or(""));
        const std::optional<std::int64_t> expected = integer_member(requirement, "snapshot-id");
        holds = reference == table.references.end() ? !expected : expected == reference->second.snapshot.value();
    } else {
        return bad_request(fmt::format("the requirement {:?} is unknown", type));
    }
    return holds ? Result<>() : conflict(type);
}

/// Applies the updates of one request to the JSON of a valid TableMetadata.
class MetadataEditor {
 public:
    MetadataEditor(JsonValue& json, const TableMetadata& before, Timestamp now)
        : json_(json), before_(before), now_(std::max(now, before.updated_at)) {}

    Result<> apply(const JsonValue& update) {
        const std::string_view action = string_member(update, "action").value_or("");
        if (action == "add-schema") return add_schema(member(update, "schema"));
        if (action == "add-snapshot") return add_snapshot(member(update, "snapshot"));
        if (action == "set-snapshot-ref") return set_reference(update);
        if (action == "set-current-schema") {
            const std::int64_t id = integer_member(update, "schema-id").value_or(-1);
            at("current-schema-id") = id == -1 ? added_schema_id_ : id;
        } else if (action == "add-spec") {
            add_spec(member(update, "spec"));
        } else if (action == "set-default-spec") {
            const std::int64_t id = integer_member(update, "spec-id").value_or(-1);
            at("default-spec-id") = id == -1 ? added_spec_id_ : id;
        } else if (action == "set-properties") {
            for (const auto& [name, value] : object_member(update, "updates")) object_at("properties")[name] = value;
        } else if (action == "remove-snapshots") {
            for (const JsonValue& id : elements_of(update, "snapshot-ids"))
                if (id.is_int64()) removed_.insert(id.get_int64());
        } else {
            return bad_request(fmt::format("the update {:?} is unknown", action));
        }
        return {};
    }

    Result<UpdatedMetadata> finish(std::string_view earlier_file) {
        MOLDAU_CHECK(remove_snapshots());
        at("last-updated-ms") = now_.value();
        const Result<TableMetadata> after = read_metadata(json_);
        if (!after) return bad_request(after.error().message);
        const std::int64_t earlier_files = std::max<std::int64_t>(
            1, after->number_property("write.metadata.previous-versions-max", default_earlier_files));
        boost::json::array& log = array_at("metadata-log");
        boost::json::object& entry = log.emplace_back(nullptr).emplace_object();
        entry["timestamp-ms"] = before_.updated_at.value();
        entry["metadata-file"] = earlier_file;
        if (std::ssize(log) > earlier_files) log.erase(log.begin(), log.end() - earlier_files);
        const bool deletes = after->flag_property("write.metadata.delete-after-commit.enabled", false);
        return UpdatedMetadata{boost::json::serialize(json_), deletes ? std::optional(earlier_files) : std::nullopt};
    }

 private:
    JsonValue& at(std::string_view name) { return json_.get_object()[name]; }
    boost::json::array& array_at(std::string_view name) {
        return at(name).is_array() ? at(name).get_array() : at(name).emplace_array();
    }
    boost::json::object& object_at(std::string_view name) {
        return at(name).is_object() ? at(name).get_object() : at(name).emplace_object();
    }

    Result<> add_schema(const JsonValue& schema) {
        const Result<Schema> parsed = parse_schema(schema);
        if (!parsed || parsed->columns.empty()) return bad_request(parsed ? "no columns" : parsed.error().message);
        added_schema_id_ = std::max(added_schema_id_ + 1, before_.next_schema_id);
        array_at("schemas").emplace_back(schema).get_object()["schema-id"] = added_schema_id_;
        at("last-column-id") = std::max(*id_member(json_, "last-column-id"), highest_id(parsed->columns));
        return {};
    }

    void add_spec(const JsonValue& spec) {
        for (const JsonValue& other : array_at("partition-specs"))
            added_spec_id_ = std::max(added_spec_id_, std::int64_t{1} + id_member(other, "spec-id").value_or(0));
        boost::json::object& added = array_at("partition-specs").emplace_back(nullptr).emplace_object();
        added["spec-id"] = added_spec_id_;
        added["fields"] = member(spec, "fields");
        std::int32_t last_id = before_.last_partition_id;
        for (const JsonValue& field : elements_of(spec, "fields"))
            last_id = std::max(last_id, id_member(field, "field-id").value_or(0));
        at("last-partition-id") = last_id;
    }

    Result<> add_snapshot(const JsonValue& snapshot) {
        const auto id = integer_member(snapshot, "snapshot-id");
        const auto sequence_number = integer_member(snapshot, "sequence-number");
        const auto timestamp = integer_member(snapshot, "timestamp-ms");
        if (!id || !sequence_number || !timestamp) return bad_request("a snapshot is incomplete");
        // After a rollback the branch may be where a late commit expects it.
        if (*sequence_number <= *integer_member(json_, "last-sequence-number") ||
            before_.snapshots.contains(SnapshotId(*id)))
            return conflict("last-sequence-number");
        array_at("snapshots").push_back(snapshot);
        at("last-sequence-number") = *sequence_number;
        now_ = std::max(now_, Timestamp(*timestamp));
        return {};
    }

    Result<> set_reference(const JsonValue& update) {
        const auto name = string_member(update, "ref-name");
        const auto id = integer_member(update, "snapshot-id");
        if (!name || !id) return bad_request("a branch or tag is incomplete");
        boost::json::object reference = update.get_object();
        reference.erase("action");
        reference.erase("ref-name");
        object_at("refs")[*name] = std::move(reference);
        if (name != "main") return {};
        at("current-snapshot-id") = *id;
        boost::json::object& entry = array_at("snapshot-log").emplace_back(nullptr).emplace_object();
        entry["timestamp-ms"] = now_.value();
        entry["snapshot-id"] = *id;
        return {};
    }

    Result<> remove_snapshots() {
        if (removed_.empty()) return {};
        const auto is_removed = [this](const JsonValue& element) {
            return removed_.contains(integer_member(element, "snapshot-id").value_or(-1));
        };
        // Another engine may have added a tag since the table was loaded. Iceberg's requirements cannot detect that.
        for (const auto& [name, reference] : object_member(json_, "refs"))
            if (is_removed(reference)) return conflict("a branch or tag names an expired snapshot");
        for (const char* name : {"snapshots", "statistics", "partition-statistics"}) {
            boost::json::array& list = array_at(name);
            list.erase(std::remove_if(list.begin(), list.end(), is_removed), list.end());
        }
        // With a gap in the log, a query for a past time would find the wrong snapshot.
        boost::json::array& log = array_at("snapshot-log");
        log.erase(log.begin(), std::find_if(log.rbegin(), log.rend(), is_removed).base());
        return {};
    }

    JsonValue& json_;
    const TableMetadata& before_;
    Timestamp now_;
    std::int64_t added_schema_id_ = -1;
    std::int64_t added_spec_id_ = -1;
    std::set<std::int64_t> removed_;
};

}  // namespace

Result<std::string> apply_create(std::string_view request, std::string_view location, Uuid random, Timestamp now) {
    MOLDAU_TRY(json, parse_json(request));
    Result<Schema> schema = parse_schema(member(json, "schema"));
    if (!schema || schema->columns.empty()) return bad_request(schema ? "no columns" : schema.error().message);
    if (string_member(member(json, "properties"), "format-version").value_or("2") != "2")
        return bad_request("the format version is not 2");
    schema->id = 0;

    Json table;
    table.begin_object().field("format-version", 2).field("table-uuid", uuid_text(random)).field("location", location);
    table.field("last-sequence-number", 0).field("last-updated-ms", now.value());
    table.field("last-column-id", highest_id(schema->columns)).field("current-schema-id", 0);
    table.key("schemas").begin_array().json(to_json(*schema)).end_array();
    table.field("default-spec-id", 0).key("partition-specs").begin_array().begin_object().field("spec-id", 0);
    table.key("fields").begin_array();
    std::int32_t last_partition_id = no_partition_id;
    for (const JsonValue& field : elements_of(member(json, "partition-spec"), "fields")) {
        last_partition_id = std::max(last_partition_id, id_member(field, "field-id").value_or(0));
        table.json(boost::json::serialize(field));
    }
    table.end_array().end_object().end_array().field("last-partition-id", last_partition_id);
    table.field("default-sort-order-id", 0).key("sort-orders").json(R"([{"order-id":0,"fields":[]}])");
    table.key("properties").begin_object();
    for (const auto& [name, value] : object_member(json, "properties"))
        if (name != "format-version") table.key(name).json(boost::json::serialize(value));
    table.end_object().field("current-snapshot-id", -1).key("refs").json("{}");
    for (const char* name : {"snapshots", "snapshot-log", "metadata-log"}) table.key(name).json("[]");
    if (const auto checked = parse_metadata(table.end_object().text()); !checked)
        return bad_request(checked.error().message);
    return table.take();
}

Result<UpdatedMetadata> apply_commit(std::string_view metadata, std::string_view file, std::string_view request,
                                     Timestamp now) {
    MOLDAU_TRY(commit, parse_json(request));
    MOLDAU_TRY(json, parse_json(metadata));
    MOLDAU_TRY(before, read_metadata(json));
    for (const JsonValue& requirement : elements_of(commit, "requirements"))
        MOLDAU_CHECK(check_requirement(before, requirement));
    MetadataEditor editor(json, before, now);
    for (const JsonValue& update : elements_of(commit, "updates")) MOLDAU_CHECK(editor.apply(update));
    return editor.finish(file);
}

}  // namespace moldau::iceberg
