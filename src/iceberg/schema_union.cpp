#include <algorithm>
#include <map>
#include <set>

#include <fmt/format.h>

#include <moldau/base/text.h>
#include <moldau/iceberg/schema_union.h>

#include "column_notes.h"
#include "column_types.h"
#include "root_types.h"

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

template <class Node>
std::size_t sum_path_bytes(const std::vector<Node>& nodes, std::size_t prefix_bytes = 0) {
    std::size_t sum = 0;
    for (const Node& node : nodes) {
        const std::size_t path_bytes = prefix_bytes + node.name.size();
        sum += path_bytes + sum_path_bytes(node.children, path_bytes + 1);
    }
    return sum;
}

template <class Node>
Result<> check_path_bytes(const std::vector<Node>& nodes) {
    if (sum_path_bytes(nodes) <= max_path_bytes) return {};
    return fail(Errc::unsupported, fmt::format("the dotted names of the table's columns would have more than the limit "
                                               "of {} MiB together; set moldau.table.name to start a new table",
                                               max_path_bytes >> 20));
}

const std::string& spelling_of(const Field& field) {
    return field.source.name ? *field.source.name : field.name;
}

/// Returns the end of the name of a field's further column.
std::string suffix_of(const Field& field) {
    const std::string type = field.source.is_json ? "json" : type_of(field);
    return "_" + type.substr(0, type.find('('));
}

class Uniter {
 public:
    Uniter(const TableMetadata& table, bool has_lower_case_names)
        : notes_(table), last_id_(table.last_column_id), has_lower_case_names_(has_lower_case_names) {
        for (const PartitionField& field : table.spec.fields) paths_.insert(lower_case(field.name));
        for (const PartitionSpec& spec : table.specs)
            for (const PartitionField& field : spec.fields) paths_.insert(lower_case(field.name));
        reserve_paths(table.schema.columns, "");
    }

    std::int32_t last_id() const { return last_id_; }
    const ColumnNotes& notes() const { return notes_; }

    /// An Avro record keeps its columns when it becomes a branch of a union at the top level, and the reverse.
    void unite_root(SchemaUnion& united, const std::string& record_type) {
        std::vector<Column>& columns = united.schema.columns;
        std::vector<Field>& fields = united.fields;
        if (!record_type.empty()) {
            Field record{std::string(whole_value),
                         0,
                         Kind::structure,
                         0,
                         0,
                         std::move(fields),
                         {.type = record_type, .is_named = true}};
            united.is_wrapped = !place_record_at_root(columns, notes_, record);
            fields = united.is_wrapped ? std::vector{std::move(record)} : std::move(record.children);
        } else if (fields.size() == 1 && fields[0].name == whole_value) {
            return unite_whole_value(columns, fields[0]);
        }
        unite_structure(columns, fields, "");
    }

 private:
    using Positions = std::vector<std::size_t>;

    void unite_whole_value(std::vector<Column>& columns, Field& value) {
        const std::span<Field> branches = value.source.is_union ? std::span(value.children) : std::span(&value, 1);
        const std::vector<bool> at_root = place_branches_at_root(columns, notes_, branches);
        if (std::ranges::count(at_root, true) == 0) return unite_structure(columns, std::span(&value, 1), "");
        Field others{value.name, 0, value.kind, 0, 0, {}, value.source};
        for (std::size_t i = 0; i < branches.size(); ++i) {
            if (!at_root[i]) others.children.push_back(std::move(branches[i]));
            if (!at_root[i]) continue;
            avoid_reserved_names(branches[i].children);
            unite_structure(columns, branches[i].children, "");
            // Like a union without a column, it has its children at its own level.
            branches[i].source.is_union = true;
        }
        if (others.children.empty()) return;
        unite_structure(columns, std::span(&others, 1), "");
        auto next = others.children.begin();
        for (std::size_t i = 0; i < branches.size(); ++i)
            if (!at_root[i]) branches[i] = std::move(*next++);
    }

    /// `prefix` is empty or ends with a dot.
    void unite_structure(std::vector<Column>& columns, std::span<Field> fields, const std::string& prefix) {
        std::vector<Positions> positions = find_columns(columns, fields, prefix);
        for (std::size_t i = 0; i < fields.size(); ++i) {
            if (fields[i].name.empty()) continue;
            std::ranges::sort(positions[i], {}, [&columns](std::size_t each) { return columns[each].id; });
            Place place{columns, prefix, std::move(positions[i])};
            fields[i].source.is_union ? unite_union(place, fields[i]) : unite_single(place, fields[i]);
        }
    }

    /// The columns of one field among their siblings.
    struct Place {
        std::vector<Column>& columns;
        const std::string& prefix;
        Positions positions;  ///< oldest first

        std::string path_of(std::size_t position) const { return prefix + columns[position].name; }
    };

    void reserve_paths(const std::vector<Column>& columns, const std::string& prefix) {
        for (const Column& column : columns) {
            paths_.insert(lower_case(prefix + column.name));
            reserve_paths(column.children, prefix + column.name + ".");
        }
    }

    /// Returns those of each field. An unnoted column also matches the name that a field's column would get, and then
    /// that name in another case, because users and earlier releases made it so.
    std::vector<Positions> find_columns(const std::vector<Column>& columns, std::span<const Field> fields,
                                        const std::string& prefix) {
        std::map<std::string, Positions> by_field;
        std::map<std::string, std::size_t> exact;
        std::map<std::string, std::size_t> similar;
        for (std::size_t i = 0; i < columns.size(); ++i) {
            const std::optional<std::string>& field = notes_.of(prefix + columns[i].name).field;
            by_field[field.value_or(columns[i].name)].push_back(i);
            if (field || !notes_.is_unnoted(columns[i])) continue;
            exact.emplace(columns[i].name, i);
            similar.emplace(lower_case(columns[i].name), i);
        }
        std::vector<Positions> found;
        std::set<std::size_t> taken;
        for (const Field& field : fields) {
            found.push_back(field.name.empty() ? Positions() : std::move(by_field[spelling_of(field)]));
            taken.insert(found.back().begin(), found.back().end());
        }
        const auto is_unnoted = [&](std::size_t position) { return notes_.is_unnoted(columns[position]); };
        for (const auto* names : {&exact, &similar}) {
            for (std::size_t i = 0; i < fields.size(); ++i) {
                const auto match = names->find(names == &exact ? fields[i].name : lower_case(fields[i].name));
                if (match == names->end() || std::ranges::any_of(found[i], is_unnoted)) continue;
                if (!taken.insert(match->second).second) continue;
                found[i].push_back(match->second);
                if (names == &similar) continue;
                ColumnNote note = notes_.of(prefix + match->first);
                note.field = spelling_of(fields[i]);
                notes_.set(prefix + match->first, std::move(note));
            }
        }
        return found;
    }

    /// Whether the column can hold the field's values, if it is widened or gets children.
    bool fits(const Column& column, const Field& field, const std::string& path) const {
        const std::optional<Field> held = shallow_field(column);
        if (!held || !(holds_type(*held, field) || holds_type(field, *held))) return false;
        if (std::ranges::any_of(column.children, &Column::is_required)) return false;
        if (!notes_.is_unnoted(column) && notes_.of(path).is_json != field.source.is_json) return false;
        if (field.kind == Kind::structure) {
            if (notes_.of(path).is_union) return field.source.is_union;
            return !field.source.is_union ||
                   (notes_.is_unnoted(column) && count_shared_children(column.children, field) > 0);
        }
        if (field.kind == Kind::map) {
            // Iceberg does not let the keys of a map change.
            const std::optional<Field> key = shallow_field(column.children.front());
            if (!key || !holds_type(*key, field.children.front())) return false;
        }
        return field.children.empty() ||
               fits(column.children.back(), field.children.back(), path + "." + column.children.back().name);
    }

    /// Returns the oldest column that fits the field and the condition.
    std::optional<std::size_t> find_fitting(const Place& place, const Field& field, auto is_wanted) const {
        for (const std::size_t position : place.positions) {
            const std::string path = place.path_of(position);
            if (fits(place.columns[position], field, path) && is_wanted(place.columns[position], notes_.of(path)))
                return position;
        }
        return std::nullopt;
    }

    /// A field's first column takes any type that fits, because a record may be renamed. A further one is named for
    /// its type.
    std::optional<std::size_t> find_fitting(const Place& place, const Field& field) const {
        return find_fitting(place, field, [&](const Column& column, const ColumnNote& note) {
            const bool is_first = column.id == place.columns[place.positions.front()].id;
            return is_first || notes_.is_unnoted(column) || (!field.source.is_named && note.types.empty());
        });
    }

    std::optional<std::size_t> find_with_type(const Place& place, const Field& field) const {
        return find_fitting(place, field, [&field](const Column&, const ColumnNote& note) {
            return std::ranges::count(note.types, field.source.type) > 0;
        });
    }

    /// An earlier release noted no unions. It may also have put the record's fields beside the branches.
    bool is_unnoted_union(const Column& column, const Field& field) const {
        return field.source.is_named && notes_.is_unnoted(column) && has_branch_of(column, field) &&
               count_shared_children(column.children, field) == 0;
    }

    void unite_single(Place& place, Field& field) {
        for (const std::size_t position : place.positions)
            if (!field.source.type.empty() &&
                (notes_.of(place.path_of(position)).is_union || is_unnoted_union(place.columns[position], field)) &&
                std::ranges::none_of(place.columns[position].children, &Column::is_required))
                return unite_as_branch(place.columns[position], field, place.path_of(position));
        std::optional<std::size_t> position = find_with_type(place, field);
        if (!position) position = find_fitting(place, field);
        if (position) return unite_at(place, *position, field);
        add_beside(place, field, field.name + (place.positions.empty() ? "" : suffix_of(field)), spelling_of(field));
    }

    /// The field was a union when it got its column.
    void unite_as_branch(Column& column, Field& field, const std::string& path) {
        field.source.name = field.name = field.source.type;
        std::ranges::replace(field.name, '.', '_');
        unite_structure(column.children, std::span(&field, 1), path + ".");
    }

    void unite_union(Place& place, Field& field) {
        if (place.positions.empty()) return add_beside(place, field, field.name, spelling_of(field));
        if (const auto position = find_fitting(place, field)) return unite_at(place, *position, field);
        // The field had one type when it got its column. That type stays there, and the others come beside it.
        for (Field& branch : field.children) {
            if (const auto position = find_for_branch(place, field, branch)) {
                unite_at(place, *position, branch);
            } else {
                const std::string suffix = branch.source.is_named ? "_" + branch.name : suffix_of(branch);
                add_beside(place, branch, field.name + suffix, spelling_of(field));
            }
        }
    }

    /// Named types share no column, because the row would not show which one it has.
    std::optional<std::size_t> find_for_branch(const Place& place, const Field& all, const Field& branch) const {
        if (!branch.source.is_named) return find_fitting(place, branch);
        if (const auto position = find_with_type(place, branch)) return position;
        // Only the children tell which type an unnoted column has had. After a tie no branch gets it.
        return find_fitting(place, branch, [&](const Column& column, const ColumnNote& note) {
            const auto likeness = [&column](const Field& each) {
                return std::pair(count_shared_children(column.children, each), -std::ssize(each.children));
            };
            const auto is_rival = [&](const Field& other) {
                return &other != &branch && other.kind == branch.kind && likeness(other) >= likeness(branch);
            };
            return notes_.is_unnoted(column) && note.types.empty() && std::ranges::none_of(all.children, is_rival) &&
                   (likeness(branch).first > 0 || column.children.empty());
        });
    }

    void unite_at(const Place& place, std::size_t position, Field& field) {
        const std::string path = place.path_of(position);
        const Column& column = place.columns[position];
        ColumnNote note = notes_.of(path);
        if (field.source.is_named && std::ranges::count(note.types, field.source.type) == 0)
            note.types.push_back(field.source.type);
        // An earlier release may have put a record's fields beside the branches.
        if (field.source.is_union && count_shared_children(column.children, field) == column.children.size())
            note.is_union = true;
        notes_.set(path, std::move(note));
        unite_column(place.columns[position], field, path);
    }

    /// Requires: fits().
    void unite_column(Column& column, Field& field, const std::string& path) {
        if (const std::optional<Field> held = shallow_field(column); held && !holds_type(*held, field))
            column.type = type_of(field);
        field.id = column.id;
        if (field.kind == Kind::structure) return unite_structure(column.children, field.children, path + ".");
        for (std::size_t i = 0; i < field.children.size(); ++i)
            unite_column(column.children[i], field.children[i], path + "." + column.children[i].name);
    }

    /// Adds a column for the field `spelling`, named `stem` or with a number after that.
    void add_beside(Place& place, Field& field, std::string stem, const std::string& spelling) {
        if (has_lower_case_names_) stem = lower_case(stem);
        std::string name = stem;
        for (int number = 2; paths_.contains(lower_case(place.prefix + name)); ++number)
            name = fmt::format("{}_{}", stem, number);
        ColumnNote note;
        if (name != spelling) note.field = spelling;
        if (field.source.is_named) note.types = {field.source.type};
        if (add_column(place.columns, field, name, place.prefix, std::move(note)))
            place.positions.push_back(place.columns.size() - 1);
    }

    /// Returns false, and adds nothing, if the field can have no column.
    bool add_column(std::vector<Column>& columns, Field& field, const std::string& name, const std::string& prefix,
                    ColumnNote note) {
        const std::string path = prefix + name;
        if (!paths_.insert(lower_case(path)).second) return false;
        const std::int32_t id_before = last_id_;
        Column column{name, ++last_id_, type_of(field)};
        if (field.kind == Kind::structure) unite_structure(column.children, field.children, path + ".");
        for (std::size_t i = 0; field.kind != Kind::structure && i < field.children.size(); ++i) {
            const char* part = field.kind == Kind::list ? "element" : i == 0 ? "key" : "value";
            add_column(column.children, field.children[i], part, path + ".", {});
        }
        if (field.kind == Kind::structure ? column.children.empty() : column.children.size() < field.children.size()) {
            last_id_ = id_before;
            clear_ids(field.children, 0);
            return false;
        }
        // This also replaces the note of a dropped column with that name.
        note.is_union = field.source.is_union;
        note.is_json = field.source.is_json;
        notes_.set(path, std::move(note));
        field.id = column.id;
        columns.push_back(std::move(column));
        return true;
    }

    ColumnNotes notes_;
    std::int32_t last_id_;
    bool has_lower_case_names_;
    std::set<std::string> paths_;  ///< folded; catalogs reject a schema in which two are equal
};

}  // namespace

Result<SchemaUnion> unite(const TableMetadata& table, std::vector<Field> fields, const UnionOptions& options) {
    if (!clear_ids(fields, 0))
        return fail(Errc::unsupported, fmt::format("the records' schema is nested more than {} levels deep; set "
                                                   "moldau.table.mode=bytes, and moldau.table.name to a new table",
                                                   max_nesting));
    if (const std::size_t count = count_leaves(fields); count > max_columns) return too_many_columns(count);
    MOLDAU_CHECK(check_path_bytes(fields));
    MOLDAU_CHECK(check_path_bytes(table.schema.columns));
    for (const Column& column : table.schema.columns)
        if (column.is_required)
            return fail(Errc::unsupported, fmt::format("the column {:?} is required, but may be null in new rows; make "
                                                       "it optional (ALTER COLUMN ... DROP NOT NULL)",
                                                       column.name));
    SchemaUnion united{table.schema, 0, std::move(fields)};
    Uniter uniter(table, options.has_lower_case_names);
    uniter.unite_root(united, options.record_type);
    united.properties = uniter.notes().changes(uniter.last_id());
    united.last_column_id = uniter.last_id();
    if (const std::size_t count = count_leaves(united.schema.columns); count > max_columns)
        return too_many_columns(count);
    MOLDAU_CHECK(check_path_bytes(united.schema.columns));
    return united;
}

}  // namespace moldau::iceberg
