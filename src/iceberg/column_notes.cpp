#include "column_notes.h"

#include <algorithm>

#include <moldau/base/json.h>

#include "json_members.h"

namespace moldau::iceberg {
namespace {

constexpr std::string_view note_prefix = "moldau.column.";
constexpr const char* noted_ids_property = "moldau.columns.noted";

/// A damaged note counts as empty.
ColumnNote parse_note(std::string_view text) {
    ColumnNote note;
    const Result<JsonValue> json = parse_json(text);
    if (!json) return note;
    if (const auto field = string_member(*json, "field")) note.field = *field;
    note.is_union = member(*json, "union") == JsonValue(true);
    note.is_json = member(*json, "json") == JsonValue(true);
    for (const JsonValue& type : elements_of(*json, "types"))
        if (type.is_string()) note.types.emplace_back(type.get_string());
    return note;
}

std::string note_text(const ColumnNote& note) {
    Json json;
    json.begin_object();
    if (note.field) json.field("field", *note.field);
    if (note.is_union) json.field("union", true);
    if (note.is_json) json.field("json", true);
    if (!note.types.empty()) {
        json.key("types").begin_array();
        for (const std::string& type : note.types) json.value(type);
        json.end_array();
    }
    return json.end_object().take();
}

}  // namespace

ColumnNotes::ColumnNotes(const TableMetadata& table) : last_former_id_(table.last_column_id) {
    for (const auto& [name, text] : table.properties)
        if (name.starts_with(note_prefix)) notes_[name.substr(note_prefix.size())] = parse_note(text);
    const auto noted = table.properties.find(noted_ids_property);
    const Result<JsonValue> ranges = parse_json(noted != table.properties.end() ? noted->second : "[]");
    if (!ranges || !ranges->is_array()) return;
    for (const JsonValue& range : ranges->get_array())
        if (const auto* ids = range.if_array();
            ids != nullptr && ids->size() == 2 && ids->front().is_int64() && ids->back().is_int64())
            noted_ids_.emplace_back(ids->front().get_int64(), ids->back().get_int64());
}

bool ColumnNotes::is_unnoted(const Column& column) const {
    return column.id <= last_former_id_ && std::ranges::none_of(noted_ids_, [&column](const IdRange& range) {
               return range.first <= column.id && column.id <= range.second;
           });
}

const ColumnNote& ColumnNotes::of(const std::string& path) const {
    static const ColumnNote empty;
    const auto found = notes_.find(path);
    return found == notes_.end() ? empty : found->second;
}

void ColumnNotes::set(const std::string& path, ColumnNote note) {
    if (note == of(path)) return;
    changes_[std::string(note_prefix) + path] = note_text(note);
    notes_[path] = std::move(note);
}

Properties ColumnNotes::changes(std::int32_t last_column_id) const {
    Properties all = changes_;
    if (last_column_id == last_former_id_) return all;
    std::vector<IdRange> ranges = noted_ids_;
    if (ranges.empty() || ranges.back().second != last_former_id_) ranges.emplace_back(last_former_id_ + 1, 0);
    ranges.back().second = last_column_id;
    Json json;
    json.begin_array();
    for (const auto& [first, last] : ranges) json.begin_array().value(first).value(last).end_array();
    all[noted_ids_property] = json.end_array().take();
    return all;
}

}  // namespace moldau::iceberg
