#include <gtest/gtest.h>

#include <moldau/iceberg/row_mapping.h>
#include <moldau/iceberg/schema_union.h>

namespace moldau::iceberg {
namespace {

using parquet::Field;
using parquet::Int128;
using parquet::Kind;
using parquet::Value;

Field leaf(std::string name, Kind kind = Kind::int32, int precision = 0, int scale = 0) {
    return {std::move(name), 0, kind, precision, scale};
}

Field nested(std::string name, std::vector<Field> children, Kind kind = Kind::structure) {
    return {std::move(name), 0, kind, 0, 0, std::move(children)};
}

class UnionTest : public testing::Test {
 protected:
    std::vector<Field> add(std::vector<Field> fields) {
        SchemaUnion united = unite(table, std::move(fields)).value();
        table.schema = united.schema;
        table.last_column_id = united.last_column_id;
        return united.fields;
    }

    std::string pause_for(std::vector<Field> fields) {
        const auto united = unite(table, std::move(fields));
        return !united && united.error().code == Errc::unsupported ? united.error().message : "";
    }

    static std::string show(const std::vector<Column>& columns) {
        std::string text;
        for (const Column& column : columns) {
            text += fmt::format("{}{}:{}", text.empty() ? "" : " ", column.name, column.type);
            if (!column.children.empty()) text += "<" + show(column.children) + ">";
        }
        return text;
    }
    std::string columns() const { return show(table.schema.columns); }

    TableMetadata table;
};

TEST_F(UnionTest, ColumnsAreAddedAndWidenedButNeverNarrowed) {
    const std::vector<Field> first{leaf("a"), leaf("f", Kind::float32), leaf("d", Kind::decimal, 5, 2),
                                   nested("l", {nested("element", {leaf("x")})}, Kind::list)};
    add(first);
    add({leaf("new"), leaf("A", Kind::int64), leaf("f", Kind::float64), leaf("d", Kind::decimal, 20, 2),
         nested("L", {nested("element", {leaf("y"), leaf("X", Kind::int64)})}, Kind::list)});
    add(first);
    EXPECT_EQ(columns(), "a:long f:double d:decimal(20, 2) l:list<element:struct<x:long y:int>> new:int");
    EXPECT_EQ(table.last_column_id, 8);
}

TEST_F(UnionTest, OtherTypeChangesPauseAndNameTheColumn) {
    add({nested("s", {leaf("a")}), leaf("d", Kind::decimal, 5, 2), leaf("t", Kind::utc_timestamp),
         nested("m", {leaf("key"), leaf("value")}, Kind::map)});
    table.schema.columns.push_back({"u", 50, "uuid"});
    EXPECT_TRUE(pause_for({nested("s", {leaf("a", Kind::string)})}).contains("\"s.a\" has the type int"));
    EXPECT_TRUE(pause_for({leaf("s")}).contains("rename"));
    EXPECT_NE(pause_for({leaf("d", Kind::decimal, 9, 3)}), "");
    EXPECT_NE(pause_for({leaf("t", Kind::local_timestamp)}), "");
    EXPECT_NE(pause_for({leaf("u", Kind::string)}), "");
    EXPECT_NE(pause_for({nested("m", {leaf("key", Kind::int64), leaf("value")}, Kind::map)}), "");
    EXPECT_EQ(pause_for({nested("m", {leaf("key"), leaf("value", Kind::int64)}, Kind::map)}), "");
}

TEST_F(UnionTest, RequiredColumnPausesOnlyIfRowsReachIt) {
    table.schema.columns = {{"s", 1, "struct", false, {{"must", 2, "int", true}, {"may", 3, "int"}}}};
    table.last_column_id = 3;
    EXPECT_EQ(pause_for({leaf("other")}), "");
    EXPECT_TRUE(writable_fields(table.schema.columns).empty());
    EXPECT_TRUE(pause_for({nested("s", {leaf("may")})}).contains("\"s.must\" is required"));
    table.schema.columns[0].is_required = true;
    EXPECT_TRUE(pause_for({}).contains("NOT NULL"));
}

TEST_F(UnionTest, AmbiguousNamesGetNoColumn) {
    table.spec.fields = {{"t_day", "day", 1, 1000}};
    add({leaf("ID")});
    const std::vector<Field> fields{leaf("id"),
                                    leaf("ID"),
                                    nested("a", {leaf("b")}),
                                    leaf("a.b"),
                                    leaf("t_day"),
                                    leaf(""),
                                    nested("l", {nested("element", {leaf("")})}, Kind::list)};
    for (int round = 0; round < 2; ++round) {
        std::vector<std::int32_t> ids;
        for (const Field& field : add(fields)) ids.push_back(field.id);
        EXPECT_EQ(ids, (std::vector{0, 1, 2, 0, 0, 0, 0}));
        EXPECT_EQ(columns(), "ID:int a:struct<b:int>");
    }
}

TEST_F(UnionTest, TooManyColumnsOrLevelsPause) {
    std::vector<Field> fields;
    for (std::size_t i = 0; i < max_columns; ++i) fields.push_back(leaf(fmt::format("f{}", i)));
    add(fields);
    EXPECT_TRUE(pause_for({leaf("one_more")}).contains("1001 columns"));
    table = {};
    Field deep = leaf("x");
    for (std::size_t level = 1; level < max_nesting; ++level) deep = nested("x", {deep});
    EXPECT_EQ(pause_for({deep}), "");
    EXPECT_TRUE(pause_for({nested("x", {deep})}).contains("nested"));
}

TEST_F(UnionTest, ValuesFollowReorderedColumns) {
    add({leaf("a"), nested("l", {nested("element", {leaf("x"), leaf("y")})}, Kind::list)});
    const std::vector<Field> fields =
        add({nested("l", {nested("element", {leaf("y"), leaf("x"), leaf("X")})}, Kind::list), leaf("a")});
    const RowMapping mapping(fields, writable_fields(table.schema.columns));
    using Values = std::vector<Value>;
    for (const bool has_stray_value : {false, true}) {
        const Value element{Values{{Int128{1}}, {Int128{2}}, has_stray_value ? Value{Int128{3}} : Value{}}};
        Values values{{Values{{}, element}}, {Int128{4}}};
        Values row(2);
        EXPECT_EQ(mapping.place(values, row), !has_stray_value);
        EXPECT_TRUE(std::get<Int128>(row[0].content) == 4);
        const Values& list = std::get<Values>(row[1].content);
        EXPECT_TRUE(list.at(0).is_null());
        const Values& placed = std::get<Values>(list.at(1).content);
        ASSERT_EQ(placed.size(), 2U);
        EXPECT_TRUE(std::get<Int128>(placed[0].content) == 2 && std::get<Int128>(placed[1].content) == 1);
    }
}

}  // namespace
}  // namespace moldau::iceberg
