// Chains of arbitrary schemas, with records of all versions mixed. A registry with the compatibility NONE accepts each.

#include <random>
#include <ranges>

#include <fmt/ranges.h>
#include <gtest/gtest.h>

#include <moldau/iceberg/row_mapping.h>
#include <moldau/iceberg/schema_union.h>
#include <moldau/parquet/file_writer.h>
#include <moldau/schema/rows.h>

namespace moldau::lake {
namespace {

using schema::Format;

/// A field, or a branch of a union.
struct Shape {
    std::string name;
    std::string type;  ///< int, long, double, string, ints, strings, union, or the name of a record
    std::vector<Shape> children{};

    bool is_record() const { return type.starts_with('R'); }
};

/// Says which field a value is from.
struct ValueOrigin {
    std::string field;        ///< its dotted name
    std::string typed_field;  ///< the same with the type at each level
};

class ChainWriter {
 public:
    ChainWriter(Format format, std::uint64_t seed) : format_(format), dice_(seed) {}

    std::vector<Shape> draw_fields(int depth = 0) {
        std::vector<std::string> names{"a", "A", "a_2", "a_string", "b"};
        std::ranges::shuffle(names, dice_);
        names.resize(1 + dice_() % 3);
        std::vector<Shape> fields;
        for (const std::string& name : names) {
            std::vector<std::string> types{"int", "long", "double", "string", dice_() % 2 == 0 ? "ints" : "strings"};
            if (depth < 2) types.insert(types.end(), {"RX", "RY"});
            std::ranges::shuffle(types, dice_);
            types.resize(format_ == Format::avro && dice_() % 3 == 0 ? 2 + dice_() % 2 : 1);
            Shape choice{name, "union"};
            for (const std::string& type : types)
                choice.children.push_back({name, type, type[0] == 'R' ? draw_fields(depth + 1) : std::vector<Shape>()});
            fields.push_back(types.size() == 1 ? choice.children[0] : choice);
        }
        return fields;
    }

    /// In Avro a record may also be a branch of a union at the top level.
    Shape draw_root() {
        if (format_ != Format::avro) return {"", "R", draw_fields()};
        std::vector<std::string> types{"RX", "RY", "RZ"};
        std::ranges::shuffle(types, dice_);
        Shape choice{"", "union"};
        for (const std::string& type : types | std::views::take(1 + dice_() % 2))
            choice.children.push_back({"", type, draw_fields()});
        return dice_() % 2 == 0 ? choice : choice.children[0];
    }

    std::string schema_text(const Shape& root) const {
        if (format_ == Format::protobuf) return R"(syntax = "proto2"; )" + message_text(root, "M");
        return format_ == Format::avro ? avro_text(root, "n") : json_text(root);
    }

    /// Returns JSON in which each value is a new position in origins().
    std::string draw_value(const Shape& shape, const ValueOrigin& parent, const std::string& space = "n") {
        if (shape.type == "union") {
            const Shape& branch = shape.children[dice_() % shape.children.size()];
            const std::string label = branch.is_record()           ? space + "." + branch.type
                                      : branch.type.ends_with('s') ? "array"
                                                                   : branch.type;
            return fmt::format(R"({{"{}":{}}})", label, draw_value(branch, parent, space));
        }
        const ValueOrigin origin{parent.field + "." + shape.name,
                                 fmt::format("{}.{}:{}", parent.typed_field, shape.name, shape.type)};
        std::vector<std::string> members;
        for (const Shape& field : shape.children)
            members.push_back(
                fmt::format(R"("{}":{})", field.name, draw_value(field, origin, inner(space, shape, field))));
        if (shape.is_record()) return fmt::format("{{{}}}", fmt::join(members, ","));
        origins_.push_back(origin);
        const std::string number = std::to_string(origins_.size() - 1);
        const std::string text = shape.type.starts_with("string") ? '"' + number + '"' : number;
        return shape.type.ends_with('s') ? "[" + text + "]" : text;
    }

    const std::vector<ValueOrigin>& origins() const { return origins_; }

 private:
    /// Returns the namespace of a field's records. It is unique, because Avro defines each name once.
    static std::string inner(const std::string& space, const Shape& record, const Shape& field) {
        return fmt::format("{}.{}.{}", space, record.type, field.name);
    }

    static std::string avro_text(const Shape& shape, const std::string& space) {
        std::vector<std::string> parts;
        for (const Shape& child : shape.children)
            parts.push_back(shape.is_record() ? fmt::format(R"({{"name":"{}","type":{}}})", child.name,
                                                            avro_text(child, inner(space, shape, child)))
                                              : avro_text(child, space));
        if (shape.type == "union") return fmt::format("[{}]", fmt::join(parts, ","));
        if (shape.is_record())
            return fmt::format(R"({{"type":"record","name":"{}.{}","fields":[{}]}})", space, shape.type,
                               fmt::join(parts, ","));
        if (!shape.type.ends_with('s')) return '"' + shape.type + '"';
        return fmt::format(R"({{"type":"array","items":"{}"}})", shape.type.substr(0, shape.type.size() - 1));
    }

    static std::string json_text(const Shape& shape) {
        std::vector<std::string> parts;
        for (const Shape& child : shape.children)
            parts.push_back(fmt::format(R"("{}":{})", child.name, json_text(child)));
        if (shape.is_record()) return fmt::format(R"({{"type":"object","properties":{{{}}}}})", fmt::join(parts, ","));
        const char* type = shape.type.starts_with("string") ? "string" : shape.type == "double" ? "number" : "integer";
        const std::string text = fmt::format(R"({{"type":"{}"}})", type);
        return shape.type.ends_with('s') ? R"({"type":"array","items":)" + text + "}" : text;
    }

    static std::string message_text(const Shape& message, const std::string& name) {
        std::string body;
        int number = 0;
        for (const Shape& field : message.children) {
            std::string type = field.type.starts_with("string") ? "string" : field.type == "long" ? "int64" : "int32";
            if (field.type == "double") type = "double";
            ++number;
            if (field.is_record()) {
                type = fmt::format("M{}", number);
                body += message_text(field, type);
            }
            body += fmt::format("{} {} {} = {}; ", field.type.ends_with('s') ? "repeated" : "optional", type,
                                field.name, number);
        }
        return fmt::format("message {} {{ {}}} ", name, body);
    }

    Format format_;
    std::mt19937_64 dice_;
    std::vector<ValueOrigin> origins_;
};

/// Adds the id of each value's column, by the value.
void find_values(const parquet::Field& column, const parquet::Value& value,
                 std::map<std::size_t, std::int32_t>& found) {
    if (const auto* number = std::get_if<parquet::Int128>(&value.content))
        found[static_cast<std::size_t>(*number)] = column.id;
    if (const auto* real = std::get_if<double>(&value.content)) found[static_cast<std::size_t>(*real)] = column.id;
    if (const auto* text = std::get_if<std::string>(&value.content)) found[std::stoul(*text)] = column.id;
    if (const auto* parts = std::get_if<std::vector<parquet::Value>>(&value.content))
        for (std::size_t i = 0; i < parts->size(); ++i)
            find_values(column.children[i % column.children.size()], (*parts)[i], found);
}

/// Evolves the table for the record, and adds the columns in which its values land.
void place_record(iceberg::TableMetadata& table, const schema::SchemaPtr& version, const std::string& json,
                  bool has_lower_case_names, std::map<std::size_t, std::int32_t>& found) {
    const Result<std::string> encoded = version->encode(1, json, "");
    ASSERT_TRUE(encoded) << encoded.error().message;
    const schema::Framed framed{1, bytes_of(*encoded).subspan(5)};
    const auto reader = schema::make_row_reader(version, framed).value();
    const iceberg::UnionOptions options{reader->root().value_or(parquet::Source()).type, has_lower_case_names};
    const Result<iceberg::SchemaUnion> united = iceberg::unite(table, reader->columns(), options);
    ASSERT_TRUE(united) << united.error().message;
    table.schema = united->schema;
    table.last_column_id = united->last_column_id;
    for (const auto& [name, value] : united->properties) table.properties[name] = value;
    const iceberg::SchemaUnion again = iceberg::unite(table, reader->columns(), options).value();
    ASSERT_TRUE(again.schema.columns == table.schema.columns && again.properties.empty());

    const std::vector<parquet::Field> columns = iceberg::writable_fields(table.schema.columns);
    std::vector<parquet::Value> values = reader->read(framed).value().values;
    if (again.is_wrapped) values = std::vector{parquet::Value{values}};
    std::vector<parquet::Value> row(columns.size());
    ASSERT_TRUE(iceberg::RowMapping(again.fields, columns).place(values, row));
    parquet::FileWriter(columns).add_row(row);
    for (std::size_t i = 0; i < row.size(); ++i) find_values(columns[i], row[i], found);
}

void check_chain(Format format, std::uint64_t seed) {
    constexpr std::size_t versions = 6;
    ChainWriter chain(format, seed);
    std::mt19937_64 dice(seed);
    std::vector<std::pair<Shape, schema::SchemaPtr>> known;
    iceberg::TableMetadata table;
    std::map<std::size_t, std::int32_t> found;
    while (known.size() < versions && !testing::Test::HasFatalFailure()) {
        const Shape root = chain.draw_root();
        const Result<schema::SchemaPtr> parsed = schema::parse(format, chain.schema_text(root), {});
        ASSERT_TRUE(parsed) << parsed.error().message << chain.schema_text(root);
        known.emplace_back(root, *parsed);
        for (const std::size_t index : {known.size() - 1, dice() % known.size(), dice() % known.size()})
            place_record(table, known[index].second, chain.draw_value(known[index].first, {}), dice() % 4 == 0, found);
    }
    ASSERT_EQ(found.size(), chain.origins().size());
    std::map<std::string, std::int32_t> column_of_field;
    std::map<std::int32_t, std::string> field_of_column;
    for (const auto& [value, column] : found) {
        const ValueOrigin& origin = chain.origins().at(value);
        ASSERT_EQ(column_of_field.emplace(origin.typed_field, column).first->second, column) << origin.typed_field;
        ASSERT_EQ(field_of_column.emplace(column, origin.field).first->second, origin.field);
    }
}

TEST(SchemaChains, EachFieldAndTypeKeepsOneColumnThatNoOtherFieldHas) {
    for (const Format format : {Format::avro, Format::json, Format::protobuf}) {
        for (std::uint64_t seed = 1; seed <= 300 && !HasFailure(); ++seed) {
            SCOPED_TRACE(fmt::format("format {}, seed {}", std::to_underlying(format), seed));
            check_chain(format, seed);
        }
    }
}

}  // namespace
}  // namespace moldau::lake
