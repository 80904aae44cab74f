#include "schema_json.h"

#include <set>

#include <boost/json/serialize.hpp>
#include <fmt/format.h>

#include <moldau/base/json.h>

namespace moldau::iceberg {
namespace {

class SchemaParser {
 public:
    Result<std::vector<Column>> parse_fields(const JsonValue& structure) {
        std::vector<Column> columns;
        for (const JsonValue& field : elements_of(structure, "fields")) {
            const std::optional<std::string_view> name = string_member(field, "name");
            if (!name) return fail(Errc::corrupt, "a column has no name");
            MOLDAU_TRY(column, parse_column(*name, id_member(field, "id"), member(field, "type")));
            column.is_required = member(field, "required") == JsonValue(true);
            boost::json::object others = field.get_object();
            for (const char* known : {"id", "name", "type", "required"}) others.erase(known);
            if (!others.empty()) column.other_members = boost::json::serialize(others);
            columns.push_back(std::move(column));
        }
        return columns;
    }

 private:
    Result<Column> parse_column(std::string_view name, std::optional<std::int32_t> id, const JsonValue& type) {
        if (!id || !ids_.insert(*id).second)
            return fail(Errc::corrupt, fmt::format("the column {:?} has no id of its own", name));
        Column column{std::string(name), *id};
        column.type = type.is_string() ? std::string_view(type.get_string()) : string_member(type, "type").value_or("");
        if (column.type.empty()) return fail(Errc::corrupt, fmt::format("the column {:?} has no type", name));
        if (column.type == "struct") {
            MOLDAU_TRY(children, parse_fields(type));
            column.children = std::move(children);
        } else if (column.type == "list") {
            MOLDAU_CHECK(add_child(column, "element", type));
        } else if (column.type == "map") {
            MOLDAU_CHECK(add_child(column, "key", type));
            MOLDAU_CHECK(add_child(column, "value", type));
        }
        return column;
    }

    Result<> add_child(Column& parent, const std::string& name, const JsonValue& type) {
        MOLDAU_TRY(child, parse_column(name, id_member(type, name + "-id"), member(type, name)));
        child.is_required = name != "key" && member(type, name + "-required") == JsonValue(true);
        parent.children.push_back(std::move(child));
        return {};
    }

    std::set<std::int32_t> ids_;
};

void write_fields(Json& json, std::span<const Column> columns);

void write_type(Json& json, const Column& column) {
    if (column.type != "struct" && column.children.empty()) {
        json.value(column.type);
        return;
    }
    json.begin_object().field("type", column.type);
    if (column.type == "struct") {
        write_fields(json, column.children);
    } else {
        for (const Column& child : column.children) {
            write_type(json.field(child.name + "-id", child.id).key(child.name), child);
            if (child.name != "key") json.field(child.name + "-required", child.is_required);
        }
    }
    json.end_object();
}

void write_fields(Json& json, std::span<const Column> columns) {
    json.key("fields").begin_array();
    for (const Column& column : columns) {
        json.begin_object().field("id", column.id).field("name", column.name).field("required", column.is_required);
        write_type(json.key("type"), column);
        if (const std::string_view others = column.other_members; !others.empty())
            json.json(others.substr(1, others.size() - 2));  // without its braces
        json.end_object();
    }
    json.end_array();
}

}  // namespace

Result<Schema> parse_schema(const JsonValue& json) {
    MOLDAU_TRY(columns, SchemaParser().parse_fields(json));
    Schema schema{id_member(json, "schema-id").value_or(0), std::move(columns), {}};
    for (const JsonValue& id : elements_of(json, "identifier-field-ids"))
        if (id.is_int64()) schema.identifier_ids.push_back(static_cast<std::int32_t>(id.get_int64()));
    return schema;
}

std::string to_json(const Schema& schema) {
    Json json;
    json.begin_object().field("type", "struct").field("schema-id", schema.id);
    if (!schema.identifier_ids.empty()) {
        json.key("identifier-field-ids").begin_array();
        for (const std::int32_t id : schema.identifier_ids) json.value(id);
        json.end_array();
    }
    write_fields(json, schema.columns);
    return json.end_object().take();
}

}  // namespace moldau::iceberg
