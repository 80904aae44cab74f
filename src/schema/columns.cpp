#include "columns.h"

#include <moldau/base/text.h>

namespace moldau::schema {
namespace {

using NameSet = std::set<std::string>;

/// Iceberg joins the names of nested fields with dots, and rejects a schema in which two such paths are equal.
std::string safe_name(std::string_view source) {
    std::string name(source.empty() ? "_" : source);
    std::ranges::replace_if(name, [](unsigned char c) { return c == '.' || c < ' '; }, '_');
    return name;
}

/// `taken`: in lower case.
void make_names_unique(std::vector<parquet::Field>& fields, NameSet taken) {
    std::vector<parquet::Field*> colliding;
    for (parquet::Field& field : fields)
        if (!taken.insert(lower_case(field.name)).second) colliding.push_back(&field);
    std::map<std::string, int> collisions;
    for (parquet::Field* field : colliding) {
        const std::string stem = field->name;
        int& count = collisions[lower_case(stem)];
        do {
            field->name = fmt::format("{}_{}", stem, ++count + 1);
        } while (!taken.insert(lower_case(field->name)).second);
    }
}

std::vector<parquet::Field> parquet_fields(std::span<const Column> columns, NameSet taken) {
    std::vector<parquet::Field> fields;
    for (const Column& column : columns)
        fields.push_back({.name = safe_name(column.name),
                          .kind = column.kind,
                          .precision = column.precision,
                          .scale = column.scale,
                          .children = parquet_fields(column.children, {}),
                          .source = {std::nullopt, std::string(column.type), column.is_named, column.is_union,
                                     column.conversion == Conversion::json}});
    make_names_unique(fields, std::move(taken));
    for (std::size_t i = 0; i < fields.size(); ++i)
        if (fields[i].name != columns[i].name) fields[i].source.name = columns[i].name;
    return fields;
}

std::size_t path_bytes_of(const Column& column, std::size_t prefix_bytes) {
    const std::size_t path_bytes = prefix_bytes + column.name.size();
    std::size_t sum = path_bytes + column.type.size();
    for (const Column& child : column.children) sum += path_bytes_of(child, path_bytes + 1);
    return sum;
}

}  // namespace

Column ColumnFactory::nest(parquet::Kind kind, std::size_t count, FunctionRef<Column(std::size_t)> make) {
    if (count == 0 || !has_room()) return json();
    Column column{.kind = kind};
    ++depth_;
    for (std::size_t i = 0; i < count && leaves_ <= max_columns; ++i) {
        const Column& child = column.children.emplace_back(make(i));
        column.size += child.size;
        longest_name_bytes_ = std::max(longest_name_bytes_, child.name.size());
    }
    --depth_;
    return column;
}

Column ColumnFactory::structure(std::size_t fields, FunctionRef<Column(std::size_t)> make) {
    return nest(parquet::Kind::structure, fields, make);
}

Column ColumnFactory::list(FunctionRef<Column()> make) {
    return nest(parquet::Kind::list, 1, [&](std::size_t) { return named("element", make()); });
}

Column ColumnFactory::map(const Column& key, FunctionRef<Column()> make) {
    return nest(parquet::Kind::map, 2,
                [&](std::size_t index) { return index == 0 ? named("key", leaf(key)) : named("value", make()); });
}

Result<> ColumnFactory::check(const Column& root) const {
    if (leaves_ > max_columns)
        return fail(Errc::unsupported, fmt::format("the schema needs more than the limit of {} columns", max_columns));
    if (longest_name_bytes_ > max_name_bytes)
        return fail(Errc::unsupported,
                    fmt::format("the name of a field has {} bytes, more than the limit of {} for a column",
                                longest_name_bytes_, max_name_bytes));
    // A small schema can repeat a type with long names in many columns, and each file stores their paths.
    if (path_bytes_of(root, 0) > max_path_bytes)
        return fail(Errc::unsupported, fmt::format("the dotted names of the schema's columns have more than the limit "
                                                   "of {} MiB together",
                                                   max_path_bytes >> 20));
    return {};
}

std::vector<parquet::Field> table_fields(std::span<const Column> columns) {
    return parquet_fields(columns, {std::begin(parquet::reserved_names), std::end(parquet::reserved_names)});
}

}  // namespace moldau::schema
