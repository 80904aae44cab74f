#include <algorithm>
#include <map>
#include <set>

#include <fmt/format.h>

#include <moldau/base/text.h>
#include <moldau/iceberg/schema_union.h>

#include "column_types.h"

namespace moldau::iceberg {
namespace {

using parquet::Field;
using parquet::Kind;

template <class Node>
std::size_t count_leaves(const std::vector<Node>& nodes) {
    std::size_t count = 0;
    for (const Node& node : nodes) count += node.children.empty() ? 1 : count_leaves(node.children);
    return count;
}

/// Returns false if the fields are nested too deeply.
bool clear_ids(std::vector<Field>& fields, std::size_t depth) {
    for (Field& field : fields) {
        field.id = 0;
        if (depth >= max_nesting || !clear_ids(field.children, depth + 1)) return false;
    }
    return true;
}

std::unexpected<Error> too_many_columns(std::size_t count) {
    return fail(Errc::unsupported,
                fmt::format("the table would have {} columns, and the limit is {}; set moldau.table.name to start a "
                            "new table, with moldau.table.mode=bytes if one schema is that large",
                            count, max_columns));
}

std::unexpected<Error> type_conflict(const std::string& path, std::string_view held, std::string_view needed) {
    return fail(Errc::unsupported, fmt::format("the column {:?} has the type {}, but new records need {}; rename the "
                                               "column in the table, and a new one will be added",
                                               path, held, needed));
}

class Uniter {
 public:
    explicit Uniter(const TableMetadata& table) : last_id_(table.last_column_id) {
        for (const PartitionField& field : table.spec.fields) paths_.insert(lower_case(field.name));
        reserve_paths(table.schema.columns, "");
    }

    std::int32_t last_id() const { return last_id_; }

    /// `prefix` is empty or ends with a dot.
    Result<> unite_structure(std::vector<Column>& columns, std::vector<Field>& fields, const std::string& prefix) {
        std::map<std::string, std::size_t> exact;
        std::map<std::string, std::size_t> similar;
        for (std::size_t i = 0; i < columns.size(); ++i) {
            exact.emplace(columns[i].name, i);
            similar.emplace(lower_case(columns[i].name), i);
        }
        std::set<std::size_t> taken;
        for (const auto* positions : {&exact, &similar}) {
            for (Field& field : fields) {
                const auto match = positions->find(positions == &exact ? field.name : lower_case(field.name));
                if (field.id != 0 || field.name.empty() || match == positions->end()) continue;
                if (taken.insert(match->second).second)
                    MOLDAU_CHECK(unite_column(columns[match->second], field, prefix));
            }
        }
        for (Field& field : fields)
            if (field.id == 0) add_column(columns, field, field.name, prefix);
        return {};
    }

 private:
    void reserve_paths(const std::vector<Column>& columns, const std::string& prefix) {
        for (const Column& column : columns) {
            paths_.insert(lower_case(prefix + column.name));
            reserve_paths(column.children, prefix + column.name + ".");
        }
    }

    Result<> unite_column(Column& column, Field& field, const std::string& prefix) {
        const std::string path = prefix + column.name;
        const std::optional<Field> held = shallow_field(column);
        if (!held || !(holds_type(*held, field) || holds_type(field, *held)))
            return type_conflict(path, column.type, type_of(field));
        if (const auto child = std::ranges::find_if(column.children, &Column::is_required);
            child != column.children.end())
            return fail(Errc::unsupported, fmt::format("the column {:?} is required, but may be null in new records; "
                                                       "make it optional, or rename the column {:?}",
                                                       path + "." + child->name, path));
        if (!holds_type(*held, field)) column.type = type_of(field);
        field.id = column.id;
        if (field.kind == Kind::structure) return unite_structure(column.children, field.children, path + ".");
        for (std::size_t i = 0; i < field.children.size(); ++i) {
            const bool is_key = field.kind == Kind::map && i == 0;
            const Column old_key = is_key ? column.children[i] : Column{};
            MOLDAU_CHECK(unite_column(column.children[i], field.children[i], path + "."));
            // Iceberg does not let the keys of a map change.
            if (is_key && column.children[i] != old_key) return type_conflict(path, "map", "a map with wider keys");
        }
        return {};
    }

    /// Adds nothing if the field can have no column.
    void add_column(std::vector<Column>& columns, Field& field, const std::string& name, const std::string& prefix) {
        const std::string path = prefix + name;
        if (name.empty() || !paths_.insert(lower_case(path)).second) return;
        const std::int32_t id_before = last_id_;
        Column column{name, ++last_id_, type_of(field)};
        for (std::size_t i = 0; i < field.children.size(); ++i) {
            const char* part = field.kind == Kind::list ? "element" : i == 0 ? "key" : "value";
            Field& child = field.children[i];
            add_column(column.children, child, field.kind == Kind::structure ? child.name : part, path + ".");
        }
        if (field.kind == Kind::structure ? column.children.empty() : column.children.size() < field.children.size()) {
            last_id_ = id_before;
            clear_ids(field.children, 0);
            return;
        }
        field.id = column.id;
        columns.push_back(std::move(column));
    }

    std::int32_t last_id_;
    std::set<std::string> paths_;  ///< folded; catalogs reject a schema in which two are equal
};

}  // namespace

Result<SchemaUnion> unite(const TableMetadata& table, std::vector<Field> fields) {
    if (!clear_ids(fields, 0))
        return fail(Errc::unsupported, fmt::format("the records' schema is nested more than {} levels deep; set "
                                                   "moldau.table.mode=bytes, and moldau.table.name to a new table",
                                                   max_nesting));
    if (const std::size_t count = count_leaves(fields); count > max_columns) return too_many_columns(count);
    for (const Column& column : table.schema.columns)
        if (column.is_required)
            return fail(Errc::unsupported, fmt::format("the column {:?} is required, but may be null in new rows; make "
                                                       "it optional (ALTER COLUMN ... DROP NOT NULL)",
                                                       column.name));
    SchemaUnion united{table.schema, 0, std::move(fields)};
    Uniter uniter(table);
    MOLDAU_CHECK(uniter.unite_structure(united.schema.columns, united.fields, ""));
    united.last_column_id = uniter.last_id();
    if (const std::size_t count = count_leaves(united.schema.columns); count > max_columns)
        return too_many_columns(count);
    return united;
}

}  // namespace moldau::iceberg
