// Also the names and limits, which all formats share.

#include <moldau/parquet/file_writer.h>

#include "records/binary.h"
#include "rows.h"

namespace moldau::schema {
namespace {

using namespace std::string_view_literals;

using AvroFields = std::vector<std::pair<std::string, std::string>>;

std::string avro_record_of(const AvroFields& fields, std::string_view name = "R") {
    std::vector<std::string> texts;
    for (const auto& [field, type] : fields) texts.push_back(fmt::format(R"({{"name":"{}","type":{}}})", field, type));
    return fmt::format(R"({{"type":"record","name":"{}","fields":[{}]}})", name, fmt::join(texts, ","));
}

std::string logical_type(std::string_view type, std::string_view name) {
    return fmt::format(R"({{"type":"{}","logicalType":"{}"}})", type, name);
}

std::string array_type_of(std::string_view items) {
    return fmt::format(R"({{"type":"array","items":{}}})", items);
}

std::string avro_long(std::int64_t number) {
    std::string bytes;
    append_zigzag(bytes, number);
    return bytes;
}

TEST(AvroRows, RecordHasAColumnForEachField) {
    const Table table(Format::avro, avro_record_of({{"b", R"("boolean")"},
                                                    {"i", R"("int")"},
                                                    {"f", R"("float")"},
                                                    {"y", R"("bytes")"},
                                                    {"e", R"({"type":"enum","name":"E","symbols":["A","B"]})"},
                                                    {"a", array_type_of(R"(["double","null"])")},
                                                    {"m", R"({"type":"map","values":"long"})"},
                                                    {"n", R"("null")"},
                                                    {"z", avro_record_of({}, "Empty")}}));
    EXPECT_EQ(table.columns(),
              "b boolean, i int, f float, y binary, e string, a list<element double>, "
              "m map<key string, value long>, n string, z string");
    EXPECT_EQ(table.row_of_json(R"({"b":true,"i":-1,"f":0.5,"y":"aGk=","e":"B","a":[1.5,null],"m":{"k":7},"n":null,
                                    "z":{}})"),
              "1 -1 0.5 'hi' 'B' [1.5 null] ['k' 7] null '{}'");
}

TEST(AvroRows, OtherTopLevelTypesHaveTheColumnValue) {
    EXPECT_EQ(Table(Format::avro, R"("bytes")").row("raw"), "'raw'");
    EXPECT_EQ(Table(Format::avro, R"(["int","string"])").columns(), "value struct<int int, string string>");
    EXPECT_EQ(Table(Format::avro, avro_record_of({})).columns(), "value string");
    EXPECT_EQ(Table(Format::avro, avro_record_of({})).row(""), "'{}'");
}

TEST(AvroRows, TimesHaveTheirColumnsAndUnits) {
    for (const auto& [type, name, kind, value] : {std::array{"int", "date", "date", "-3"},
                                                  {"int", "time-millis", "int", "-3"},
                                                  {"long", "time-micros", "long", "-3"},
                                                  {"long", "timestamp-millis", "timestamptz", "-3000"},
                                                  {"long", "timestamp-micros", "timestamptz", "-3"},
                                                  {"long", "timestamp-nanos", "long", "-3"},
                                                  {"long", "local-timestamp-millis", "timestamp", "-3000"},
                                                  {"long", "local-timestamp-nanos", "long", "-3"}}) {
        const Table table(Format::avro, logical_type(type, name));
        EXPECT_EQ(table.columns(), fmt::format("value {}", kind)) << name;
        EXPECT_EQ(table.row(avro_long(-3)), value) << name;
    }
    EXPECT_EQ(Table(Format::avro, logical_type("long", "timestamp-millis")).row(avro_long(1LL << 60)),
              "null (inexact)");
}

TEST(AvroRows, DecimalMustFitItsPrecision) {
    const auto decimals = [](int precision) {
        return Table(Format::avro,
                     fmt::format(R"({{"type":"bytes","logicalType":"decimal","precision":{},"scale":2}})", precision));
    };
    EXPECT_EQ(decimals(3).columns(), "value decimal(3,2)");
    EXPECT_EQ(decimals(3).row("\x03\xE7"), "999");
    EXPECT_EQ(decimals(3).row(repeated("\xFF", 30) + "\xFC\x19"), "-999");
    EXPECT_EQ(decimals(3).row("\x03\xE8"), "the top level: the number does not fit decimal(3,2)");
    EXPECT_TRUE(has(decimals(3).row("\xFC\x18"), "does not fit"));
    EXPECT_EQ(decimals(38).row_of_json("-" + repeated("9", 36) + ".99"), "-" + repeated("9", 38));
    EXPECT_TRUE(has(decimals(38).row("\x01" + std::string(16, '\0')), "does not fit"));
    EXPECT_EQ(decimals(39).columns(), "value string");
    EXPECT_EQ(decimals(39).row("\x03\xE8"), "'10.00'");
}

TEST(AvroRows, UnionHasAFieldForEachBranchBesidesNull) {
    const Table table(Format::avro, fmt::format(R"(["int","null",{}])", avro_record_of({{"x", R"("int")"}}, "a.b.P")));
    EXPECT_EQ(table.columns(), "value struct<int int, a_b_P struct<x int>>");
    EXPECT_EQ(table.row("\x00\x02"sv), "[1 null]");
    EXPECT_EQ(table.row("\x02"), "null");
    EXPECT_EQ(table.row("\x04\x06"), "[null [3]]");
}

TEST(AvroRows, TypeInsideItselfIsJson) {
    const Table table(
        Format::avro,
        avro_record_of({{"next", R"(["null","R"])"}, {"all", array_type_of(R"("R")")}, {"n", R"("int")"}}));
    EXPECT_EQ(table.columns(), "next string, all list<element string>, n int");
    const std::string leaf = R"({"next":null,"all":[],"n":2})";
    EXPECT_EQ(table.row_of_json(leaf), "null [] 2");
    EXPECT_EQ(table.row_of_json(fmt::format(R"({{"next":{0},"all":[{0},{0}],"n":1}})", leaf)),
              fmt::format("'{0}' ['{0}' '{0}'] 1", leaf));
    EXPECT_TRUE(has(table.row(repeated("\x02", 100'000)), "limit of 256 levels"));
}

TEST(AvroRows, RepeatedKeyKeepsItsLastValue) {
    EXPECT_EQ(
        Table(Format::avro, R"({"type":"map","values":"int"})").row("\x08\x02k\x02\x02j\x04\x02k\x06\x02k\x08\x00"sv),
        "['j' 2 'k' 4] (inexact)");
}

TEST(AvroRows, ErrorNamesTheFieldAndLeavesTheReaderUsable) {
    const Table table(Format::avro, avro_record_of({{"tags", array_type_of(R"("string")")}}));
    EXPECT_EQ(table.row("\x04\x02x\x02\xFF\x00"sv), "field 'tags[1]': the string is not UTF-8");
    EXPECT_EQ(table.row("\x00\x00"sv), "the top level: 1 bytes follow the record");
    EXPECT_EQ(table.row("\x02\x02x\x00"sv), "['x']");
}

TEST(RowNames, CollidingNamesGetNumbers) {
    const std::string number = R"("int")";
    const std::string inner = avro_record_of({{"_kafka_key", number}}, "Inner");
    EXPECT_EQ(
        Table(Format::avro,
              avro_record_of({{"id", number}, {"ID", number}, {"Id", number}, {"id_2", number}, {"_Kafka_Key", inner}}))
            .columns(),
        "id int, ID_3 int, Id_4 int, id_2 int, _Kafka_Key_2 struct<_kafka_key int>");
    EXPECT_EQ(Table(Format::avro, avro_record_of({{"_deleted", number}})).columns(), "_deleted_2 int");
    EXPECT_EQ(Table(Format::json, R"({"properties":{"a.b":{},"a_b":{},"":{},"\u0000":{}}})").columns(),
              "a_b string, a_b_2 string, _ string, __2 string");
}

TEST(RowLimits, MoreThanMaxColumnsAreUnsupported) {
    AvroFields fields;
    while (fields.size() < max_columns) fields.emplace_back(fmt::format("f{}", fields.size()), R"("int")");
    EXPECT_FALSE(Table(Format::avro, avro_record_of(fields)).is_unsupported());
    fields.back().second = R"({"type":"map","values":"int"})";
    EXPECT_TRUE(Table(Format::avro, avro_record_of(fields)).is_unsupported());
    EXPECT_TRUE(
        Table(Format::avro, avro_record_of({{repeated("n", max_name_bytes + 1), R"("int")"}})).is_unsupported());
}

TEST(RowLimits, ExponentialSchemaIsNotExpanded) {
    std::string type = avro_record_of({{"x", R"("int")"}}, "T0");
    for (int level = 1; level < 24; ++level) {
        AvroFields fields{{"a", type}};
        for (const char* name : {"b", "c", "d", "e"}) fields.emplace_back(name, fmt::format(R"("T{}")", level - 1));
        type = avro_record_of(fields, fmt::format("T{}", level));
    }
    EXPECT_TRUE(has(Table(Format::avro, type).columns(), "limit of 1000 columns"));
}

TEST(RowLimits, DeepValuesAreJson) {
    std::string type = R"("int")";
    for (int level = 0; level < 26; ++level) type = array_type_of(type);
    EXPECT_EQ(Table(Format::avro, type).row_of_json(repeated("[", 26) + "1" + repeated("]", 26)),
              repeated("[", 24) + "'[[1]]'" + repeated("]", 24));
}

TEST(RowLimits, ValuesGrowWithTheRecordOnly) {
    const Table nulls(Format::avro, array_type_of(R"("null")"));
    EXPECT_EQ(nulls.row("\x04\x00"sv), "[null null]");
    EXPECT_TRUE(has(nulls.row(avro_long(30'000'000) + '\0'), "limit of 6000 values"));

    AvroFields fields;
    while (fields.size() < 499) fields.emplace_back(fmt::format("f{}", fields.size()), R"("int")");
    const Table wide(Format::avro, array_type_of(fmt::format(R"(["null",{}])", avro_record_of(fields))));
    EXPECT_TRUE(has(wide.row(avro_long(2'000) + std::string(2'001, '\0')), "[null null"));
    EXPECT_TRUE(has(wide.row(avro_long(2'001) + std::string(2'002, '\0')), "limit of 1000000 values"));

    const Table symbols(Format::avro, array_type_of(fmt::format(R"({{"type":"enum","name":"E","symbols":["{}"]}})",
                                                                repeated("S", 100'000))));
    EXPECT_TRUE(has(symbols.row(avro_long(1'000) + std::string(1'001, '\0')), "bytes in a row"));
}

/// Changes each byte of a record in turn. The Parquet writer asserts that the rows have the shape of the columns.
void expect_damage_to_agree_with_decode(Format format, std::string_view text, std::string_view json) {
    const SchemaPtr schema = parsed(format, text);
    const std::string record = schema->encode(1, json, "").value().substr(5);
    const auto reader = make_row_reader(schema, {1, bytes_of(record)}).value();
    parquet::FileWriter writer(reader->columns());
    for (std::size_t position = 0; position < record.size(); ++position) {
        for (int byte = 0; byte < 256; ++byte) {
            std::string damaged = record;
            damaged[position] = static_cast<char>(byte);
            const Result<Row> row = reader->read({1, bytes_of(damaged)});
            if (row) writer.add_row(row->values);
            if (row) EXPECT_TRUE(schema->decode({1, bytes_of(damaged)})) << position << " " << byte;
        }
    }
    EXPECT_GE(std::move(writer).finish().rows, std::ssize(record));
}

TEST(RowLimits, DamagedRecordFailsOrFitsItsColumns) {
    expect_damage_to_agree_with_decode(
        Format::avro,
        avro_record_of({{"u", array_type_of(R"(["null","R","string",{"type":"map","values":["long","null"]}])")}}),
        R"({"u":[null,{"R":{"u":[{"string":"x"}]}},{"map":{"a":1,"b":null}}]})");
    expect_damage_to_agree_with_decode(
        Format::protobuf, R"(
        syntax = "proto3"; import "google/protobuf/timestamp.proto"; import "google/protobuf/struct.proto";
        message M { map<int32, M> m = 1; repeated google.protobuf.Timestamp t = 2; repeated E e = 3;
                    oneof o { string s = 4; google.protobuf.Value v = 5; } enum E { A = 0; } })",
        R"({"m":{"1":{"s":"x"},"2":{}},"t":["2026-01-31T10:20:30.5Z"],"e":[0,1],"v":[1]})");
    expect_damage_to_agree_with_decode(Format::json, R"({"properties":{"a":{"type":"array","items":{"$ref":"#"}},
                          "b":{"type":"object","additionalProperties":{"type":"number"}},"c":{"type":"boolean"}}})",
                                       R"({"a":[{"c":true}],"b":{"x":1.5,"y":2},"c":false})");
}

}  // namespace
}  // namespace moldau::schema
