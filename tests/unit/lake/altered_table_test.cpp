// Users change a table with other engines, between rounds and during them.

#include "table_fixture.h"

namespace moldau::lake {
namespace {

class AlteredTableTest : public TableTest {
 protected:
    AlteredTableTest() { EXPECT_TRUE(run_round()); }

    void edit_columns(const std::function<void(boost::json::array&)>& change) {
        edit([&change](boost::json::object& table) {
            boost::json::array& schemas = table["schemas"].as_array();
            boost::json::object schema = schemas.back().as_object();
            change(schema["fields"].as_array());
            table["current-schema-id"] = schema["schema-id"] = std::ssize(schemas);
            table["last-column-id"] = table["last-column-id"].as_int64() + 100;
            schemas.push_back(schema);
        });
    }

    void set_spec(std::string_view fields) {
        edit([fields](boost::json::object& table) {
            boost::json::array& specs = table["partition-specs"].as_array();
            table["default-spec-id"] = std::ssize(specs);
            specs.push_back(parse_json(fmt::format(R"({{"spec-id":{},"fields":[{}]}})", specs.size(), fields)).value());
        });
    }

    static std::string spec_field(std::string_view transform, int source_id = 3) {
        return fmt::format(R"({{"name":"p","transform":"{}","source-id":{},"field-id":1001}})", transform, source_id);
    }

    /// Returns why the table pauses.
    std::string pause() {
        const Result<Commit> round = run_round();
        return !round && round.error().code == Errc::unsupported ? round.error().message : "";
    }
};

TEST_F(AlteredTableTest, TableOfAnotherTopicPauses) {
    set_property("moldau.topic.id", "earlier");
    EXPECT_TRUE(pause().contains("moldau.table.name"));
    edit([](boost::json::object& table) { table["properties"].as_object().erase("moldau.topic.id"); });
    EXPECT_TRUE(pause().contains("moldau table resume"));
    set_property("moldau.topic.id", "id");
    EXPECT_EQ(expect_exact(), 3);
}

TEST_F(AlteredTableTest, LostOffsetsPause) {
    for (const char* offsets : {"", "[]", R"({"0":-1})", R"({"x":1})", R"({"0":"1"})"}) {
        set_property("moldau.offsets", offsets);
        EXPECT_TRUE(pause().contains("moldau.offsets")) << offsets;
    }
    edit([](boost::json::object& table) { table["properties"].as_object().erase("moldau.offsets"); });
    EXPECT_TRUE(pause().contains("moldau.offsets"));
}

TEST_F(AlteredTableTest, CopyWithRowsAndWithoutOffsetsPauses) {
    edit([](boost::json::object& table) {
        table["properties"].as_object().erase("moldau.offsets");
        table["snapshots"].at(0).as_object()["summary"].as_object().erase("engine-name");
    });
    EXPECT_TRUE(pause().contains("moldau.offsets"));
}

TEST_F(AlteredTableTest, OtherFormatVersionPauses) {
    std::string text = catalog->load("t").value().metadata;
    text.replace(text.find("\"format-version\":2"), 18, "\"format-version\":3");
    ASSERT_TRUE(files->put(folder + "/v3.metadata.json", bytes_of(text)));
    EXPECT_TRUE(pause().contains("format version 3"));
}

TEST_F(AlteredTableTest, TimePartitionsAreFollowedAndOthersPause) {
    for (const std::string& fields : {spec_field("bucket[4]"), spec_field("day", 2), spec_field("day", 77),
                                      spec_field("day") + "," + spec_field("identity", 1)}) {
        set_spec(fields);
        EXPECT_TRUE(pause().contains("partitioned by")) << fields;
    }
    for (const auto& [fields, partition] : std::map<std::string, iceberg::Partition>{
             {spec_field("hour"), 480'000}, {spec_field("month"), 657}, {"", std::nullopt}}) {
        set_spec(fields);
        ASSERT_TRUE(run_round());
        EXPECT_EQ(entries().back().first.partition, partition);
        EXPECT_EQ(manifests().back().spec_id, metadata().spec.id);
    }
    EXPECT_EQ(expect_exact(), 12);
}

TEST_F(AlteredTableTest, DroppedColumnReturnsAndForeignColumnStays) {
    edit_columns([](boost::json::array& columns) {
        columns.erase(columns.begin());
        std::ranges::reverse(columns);
        columns.insert(columns.begin(), parse_json(R"({"id":50,"name":"u","required":false,"type":"uuid"})").value());
    });
    ASSERT_TRUE(run_round());
    EXPECT_EQ(expect_exact(), 6);
    const std::vector<iceberg::Column> columns = metadata().schema.columns;
    EXPECT_EQ(columns.front().type, "uuid");
    EXPECT_EQ(columns.back().name, "_kafka_partition");
    EXPECT_EQ(entries().back().first.null_counts.at(columns.back().id), 0);
}

TEST_F(AlteredTableTest, RequiredColumnDuringRoundPausesUntilItIsOptional) {
    const auto writer = open().value();
    const Progress next = fill(*writer, 3).value();
    edit_columns([](boost::json::array& columns) { columns[3].as_object()["required"] = true; });
    EXPECT_EQ(writer->commit(next).error().code, Errc::unsupported);
    EXPECT_TRUE(pause().contains("_kafka_key"));
    edit_columns([](boost::json::array& columns) { columns[3].as_object()["required"] = false; });
    EXPECT_EQ(writer->commit(next).value().outcome, Outcome::committed);
    EXPECT_EQ(expect_exact(), 6);
}

TEST_F(AlteredTableTest, RenamedColumnOrReplacedTableDuringRoundExpiresTheFiles) {
    const std::function<void()> changes[] = {
        [this] { edit_columns([](boost::json::array& columns) { columns[3].as_object()["name"] = "old_key"; }); },
        [this] { edit([](boost::json::object& table) { table["table-uuid"] = "another"; }); },
        [this] { EXPECT_TRUE(runtime::remove_all(disk, "/lake/space/t")); }};
    for (const auto& change : changes) {
        const auto writer = open().value();
        const Progress next = fill(*writer, 3).value();
        change();
        EXPECT_EQ(writer->commit(next).value().outcome, Outcome::expired);
        ASSERT_TRUE(run_round());
        expect_exact();
    }
}

TEST_F(AlteredTableTest, RollbackActsAsDeletion) {
    const std::int64_t first = metadata().current_snapshot()->id.value();
    ASSERT_TRUE(run_round());
    const auto writer = open().value();
    const Progress next = fill(*writer, 3).value();
    edit([first](boost::json::object& table) {
        table["current-snapshot-id"] = table["refs"].at("main").as_object()["snapshot-id"] = first;
    });
    EXPECT_EQ(writer->commit(next).value().outcome, Outcome::committed);
    ASSERT_EQ(entries().size(), 2U);
    EXPECT_EQ(number_of(entries()[1].first.lower_bounds.at(offset_id)), 6);
    EXPECT_EQ(entries()[1].second.sequence_number, 3);
}

}  // namespace
}  // namespace moldau::lake
