#include "root_types.h"

#include <algorithm>
#include <set>

#include <moldau/base/text.h>

namespace moldau::iceberg {
namespace {

using parquet::Field;

bool lists_type(const ColumnNote& note, const Field& record) {
    return std::ranges::count(note.types, record.source.type) > 0;
}

void note_at_root(ColumnNotes& notes, const Field& record) {
    ColumnNote note = notes.of("");
    note.types.push_back(record.source.type);
    notes.set("", std::move(note));
}

/// Earlier releases noted no types, so their columns count by their names.
bool is_in_value(std::span<const Column> columns, const ColumnNotes& notes, const Field& record) {
    return std::ranges::any_of(columns, [&](const Column& column) {
        const ColumnNote& note = notes.of(column.name);
        if (note.field.value_or(column.name) != whole_value) return false;
        if (lists_type(note, record)) return true;
        const bool is_old = notes.is_unnoted(column);
        if (is_old && count_shared_children(column.children, record) == column.children.size())
            return !column.children.empty();
        if (is_old && has_branch_of(column, record)) return true;
        return note.is_union && std::ranges::any_of(column.children, [&](const Column& branch) {
                   return lists_type(notes.of(column.name + "." + branch.name), record);
               });
    });
}

std::size_t count_unnoted_columns(std::span<const Column> columns, const ColumnNotes& notes, const Field& record) {
    std::vector<Column> unnoted;
    for (const Column& column : columns)
        if (notes.is_unnoted(column) && (column.name != whole_value || column.children.empty()))
            unnoted.push_back({column.name});
    return count_shared_children(unnoted, record);
}

bool is_record(const Field& field) {
    return field.kind == parquet::Kind::structure && field.source.is_named;
}

}  // namespace

std::size_t count_shared_children(std::span<const Column> columns, const Field& field) {
    std::set<std::string> names;
    for (const Column& column : columns) names.insert(lower_case(column.name));
    return std::ranges::count_if(field.children,
                                 [&](const Field& each) { return names.contains(lower_case(each.name)); });
}

bool has_branch_of(const Column& column, const Field& field) {
    std::string label = field.source.type;
    std::ranges::replace(label, '.', '_');
    return std::ranges::count(column.children, label, &Column::name) > 0;
}

bool place_record_at_root(std::span<const Column> columns, ColumnNotes& notes, const Field& record) {
    if (lists_type(notes.of(""), record)) return true;
    if (is_in_value(columns, notes, record) && count_unnoted_columns(columns, notes, record) == 0) return false;
    note_at_root(notes, record);
    return true;
}

std::vector<bool> place_branches_at_root(std::span<const Column> columns, ColumnNotes& notes,
                                         std::span<const Field> branches) {
    // Only the names tell which record the columns of an earlier release have had. After a tie no branch gets them.
    if (notes.of("").types.empty() && !branches.empty()) {
        std::vector<std::size_t> counts;
        for (const Field& branch : branches)
            counts.push_back(is_record(branch) ? count_unnoted_columns(columns, notes, branch) : 0);
        const auto most = std::ranges::max_element(counts);
        const Field& likeliest = branches[static_cast<std::size_t>(most - counts.begin())];
        if (*most > 0 && std::ranges::count(counts, *most) == 1 && !is_in_value(columns, notes, likeliest))
            note_at_root(notes, likeliest);
    }
    std::vector<bool> at_root;
    for (const Field& branch : branches) at_root.push_back(is_record(branch) && lists_type(notes.of(""), branch));
    return at_root;
}

void avoid_reserved_names(std::span<Field> fields) {
    for (Field& field : fields) {
        const std::string name = lower_case(field.name);
        if (std::ranges::count(parquet::reserved_names, name) == 0) continue;
        if (!name.starts_with("_kafka_")) field.source.name = field.name;
        field.name += "_2";
    }
}

}  // namespace moldau::iceberg
