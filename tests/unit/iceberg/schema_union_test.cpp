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

Field spelled(std::string spelling, Field field) {
    field.source.name = std::move(spelling);
    return field;
}

Field record(std::string name, std::string type, std::vector<Field> children) {
    Field field = nested(std::move(name), std::move(children));
    field.source = {.type = std::move(type), .is_named = true};
    return field;
}

Field choice(std::string name, std::vector<Field> branches) {
    Field field = nested(std::move(name), std::move(branches));
    field.source.is_union = true;
    return field;
}

class UnionTest : public testing::Test {
 protected:
    std::vector<Field> add(std::vector<Field> fields) {
        SchemaUnion united = unite(table, std::move(fields)).value();
        table.schema = united.schema;
        table.last_column_id = united.last_column_id;
        for (const auto& [name, value] : united.properties) table.properties[name] = value;
        return united.fields;
    }

    /// Adds them as an earlier release or another engine would.
    void add_without_notes(std::vector<Field> fields) {
        add(std::move(fields));
        table.properties.clear();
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
    add_without_notes(first);
    add({leaf("new"), leaf("A", Kind::int64), leaf("f", Kind::float64), leaf("d", Kind::decimal, 20, 2),
         nested("L", {nested("element", {leaf("y"), leaf("X", Kind::int64)})}, Kind::list)});
    add(first);
    EXPECT_EQ(columns(), "a:long f:double d:decimal(20, 2) l:list<element:struct<x:long y:int>> new:int");
    EXPECT_EQ(table.last_column_id, 8);
}

TEST_F(UnionTest, TypeThatDoesNotFitGetsAColumnBesideTheFirst) {
    const std::vector<Field> first{nested("s", {leaf("a")}), leaf("d", Kind::decimal, 5, 2),
                                   nested("m", {leaf("key"), leaf("value")}, Kind::map)};
    const std::vector<Field> second{nested("s", {leaf("a", Kind::float64)}), leaf("d", Kind::decimal, 9, 3),
                                    nested("m", {leaf("key", Kind::int64), leaf("value")}, Kind::map)};
    for (int round = 0; round < 2; ++round) {
        for (const auto& fields : {first, second, {leaf("d", Kind::decimal, 9, 4), leaf("d_decimal")}}) add(fields);
        EXPECT_EQ(columns(),
                  "s:struct<a:int a_double:double> d:decimal(5, 2) m:map<key:int value:int> d_decimal:decimal(9, 3) "
                  "m_map:map<key:long value:int> d_decimal_2:decimal(9, 4) d_decimal_3:int");
    }
}

TEST_F(UnionTest, FieldKeepsItsColumnWhenItsTwinInAnotherCaseIsRemoved) {
    const std::vector<Field> twins{leaf("userId"), spelled("userID", leaf("userID_2"))};
    for (const bool is_older_table : {false, true}) {
        table = {};
        if (is_older_table) add_without_notes(twins);
        const std::int32_t id = add(twins).at(1).id;
        EXPECT_EQ(add({leaf("userID")}).at(0).id, id);
        EXPECT_EQ(columns(), "userId:int userID_2:int");
    }
}

TEST_F(UnionTest, NewBranchOfAUnionMovesNoField) {
    const Field card = record("pay", "Card", {leaf("holder")});
    const Field both = choice(
        "pay", {record("Bank", "Bank", {leaf("iban"), leaf("holder")}), record("Card", "Card", {leaf("holder")})});
    for (const bool is_older_table : {false, true}) {
        table = {};
        is_older_table ? add_without_notes({card}) : static_cast<void>(add({card}));
        for (const Field& field : {both, card, both}) add({field});
        EXPECT_EQ(columns(), "pay:struct<holder:int> pay_Bank:struct<iban:int holder:int>");
        table = {};
        is_older_table ? add_without_notes({both}) : static_cast<void>(add({both}));
        for (const Field& field : {both, card}) add({field});
        EXPECT_EQ(columns(), "pay:struct<Bank:struct<iban:int holder:int> Card:struct<holder:int>>");
    }
}

TEST_F(UnionTest, ColumnsThatAnEarlierReleaseAddsLaterKeepTheirFields) {
    add({leaf("a")});
    const Properties notes = table.properties;
    const std::vector<Field> later{leaf("b"), spelled("B", leaf("B_2"))};
    add(later);
    table.properties = notes;
    add({leaf("c")});
    add(later);
    EXPECT_EQ(columns(), "a:int b:int B_2:int c:int");
    EXPECT_EQ(table.properties.at("moldau.columns.noted"), "[[1,1],[4,4]]");
}

TEST_F(UnionTest, FurtherColumnOfANamedTypeTakesNoOtherType) {
    add({leaf("x")});
    for (const char* type : {"Card", "Wire", "Card"}) add({record("x", type, {leaf("a")})});
    EXPECT_EQ(columns(), "x:int x_struct:struct<a:int> x_struct_2:struct<a:int>");
}

TEST_F(UnionTest, RequiredColumnPausesOnlyAtTheTopLevel) {
    table.schema.columns = {{"s", 1, "struct", false, {{"must", 2, "int", true}, {"may", 3, "int"}}}};
    table.last_column_id = 3;
    EXPECT_TRUE(writable_fields(table.schema.columns).empty());
    add({nested("s", {leaf("may")})});
    EXPECT_EQ(columns(), "s:struct<must:int may:int> s_struct:struct<may:int>");
    table.schema.columns[0].is_required = true;
    EXPECT_TRUE(pause_for({}).contains("NOT NULL"));
}

TEST_F(UnionTest, AmbiguousNamesGetANumberAndEmptyOnesNoColumn) {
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
        EXPECT_EQ(ids, (std::vector{2, 1, 3, 5, 6, 0, 0}));
        EXPECT_EQ(columns(), "ID:int id_2:int a:struct<b:int> a.b_2:int t_day_2:int");
    }
}

TEST_F(UnionTest, TooLongPathsPause) {
    std::vector<Field> leaves;
    for (int i = 0; i < 500; ++i) leaves.push_back(leaf(fmt::format("f{}", i)));
    add({nested(std::string(5000, 'a'), leaves)});
    EXPECT_TRUE(pause_for({nested(std::string(5000, 'b'), leaves)}).contains("MiB"));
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
        add({nested("l", {nested("element", {leaf("y"), leaf("x"), leaf("")})}, Kind::list), leaf("a")});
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

TEST_F(UnionTest, RecordOfAnEarlierReleaseKeepsItsColumnsAsABranchAtTheTopLevel) {
    add_without_notes({{"id"}, {"_file_2"}});
    const Field other = record("Other", "Other", {{"text"}});
    const std::vector<Field> branches =
        add({choice("value", {other, record("R", "R", {{"id"}, {"_file"}})})})[0].children;
    EXPECT_EQ(branches[1].children[0].id, 1);
    EXPECT_EQ(branches[1].children[1].id, 2);
    ASSERT_EQ(table.schema.columns.size(), 3U);
    EXPECT_EQ(table.schema.columns[2].children.at(0).id, branches[0].id);
}

TEST_F(UnionTest, BranchOfAnEarlierReleaseKeepsItsColumnsAsTheWholeRecord) {
    add_without_notes({choice("value", {record("R", "R", {{"id"}}), record("Other", "Other", {{"text"}})})});
    const SchemaUnion united = unite(table, {{"id"}}, {"R"}).value();
    EXPECT_TRUE(united.is_wrapped);
    EXPECT_EQ(united.fields.at(0).children.at(0).id, table.schema.columns[0].children[0].children[0].id);
}

}  // namespace
}  // namespace moldau::iceberg
