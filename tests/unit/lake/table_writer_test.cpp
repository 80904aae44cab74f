#include "table_fixture.h"

namespace moldau::lake {
namespace {

using WriterTest = TableTest;
using parquet::Int128;
using parquet::Kind;

TEST_F(WriterTest, ProgressReturnsAndUnchangedProgressSendsNothing) {
    const Progress next{{{0, Offset(5)}, {12, Offset(1LL << 60)}}, 2, 3, "a \"gap\"", {}, 4, 1};
    EXPECT_EQ(open().value()->commit(next).value().outcome, Outcome::committed);
    EXPECT_EQ(metadata().snapshots.size(), 1U);
    const auto writer = open().value();
    EXPECT_EQ(writer->progress(), next);
    const std::size_t writes = disk.writes;
    EXPECT_EQ(writer->commit(next).value().outcome, Outcome::committed);
    EXPECT_EQ(disk.writes, writes);
}

TEST_F(WriterTest, RowsOfAllKindsShareOneFile) {
    const auto writer = open().value();
    const auto older = writer->add_columns({{"a", 0, Kind::int32}}).value();
    const auto newer = writer->add_columns({{"b", 0, Kind::int32}, {"a", 0, Kind::int64}}).value();
    const Header headers[] = {{"\xff\xe2\x82", std::nullopt}};
    ASSERT_TRUE(writer->add_row({0, Offset(0), now, {}, bytes_of("one")}, *older, {{Int128{7}}}, false));
    ASSERT_TRUE(writer->add_row({0, Offset(1), now, {}, bytes_of("two")}, *newer, {{}, {Int128{1} << 40}}, true));
    ASSERT_TRUE(writer->add_tombstone({0, Offset(2), now, bytes_of("key"), {}, headers}));
    ASSERT_TRUE(writer->add_bad_row({0, Offset(3), now, {}, bytes_of("bad")}, "é\xff"));
    ASSERT_TRUE(writer->commit({{{0, Offset(4)}}}));
    EXPECT_EQ(expect_exact(), 4);
    ASSERT_EQ(entries().size(), 1U);
    const iceberg::DataFile file = entries()[0].first;
    const std::vector<iceberg::Column> columns = metadata().schema.columns;
    EXPECT_EQ(writer->written_bytes(), static_cast<std::uint64_t>(file.size_bytes));
    EXPECT_EQ(file.lower_bounds.at(columns[5].id) + file.upper_bounds.at(columns[5].id), "badtwo");
    EXPECT_EQ(file.null_counts.at(columns[5].id), 2);
    EXPECT_EQ(file.lower_bounds.at(columns[6].id), "é\xef\xbf\xbd");
    EXPECT_EQ(number_of(file.lower_bounds.at(columns[7].id)), 7);
    EXPECT_EQ(number_of(file.upper_bounds.at(columns[7].id)), 1LL << 40);
}

TEST_F(WriterTest, FieldNamedAsKafkaColumnIsKeptOnlyInRaw) {
    const auto writer = open().value();
    const auto columns =
        writer->add_columns({{"_KAFKA_offset", 0, Kind::string}, {"_kafka_error", 0, Kind::string}}).value();
    ASSERT_TRUE(writer->add_row({0, Offset(0), now, {}, bytes_of("raw")}, *columns, {{"x"}, {"y"}}, false));
    ASSERT_TRUE(writer->add_row({0, Offset(1), now, {}, bytes_of("all null")}, *columns, {}, false));
    ASSERT_TRUE(writer->commit({{{0, Offset(2)}}}));
    EXPECT_EQ(expect_exact(), 2);
    const std::vector<iceberg::Column> table = metadata().schema.columns;
    ASSERT_EQ(table.size(), 7U);
    EXPECT_EQ(entries()[0].first.lower_bounds.at(table[5].id), "raw");
    EXPECT_EQ(entries()[0].first.null_counts.at(table[6].id), 2);
}

TEST_F(WriterTest, MissingOrOverflowingTimestampHasNullPartition) {
    const auto writer = open().value();
    std::int64_t offset = 0;
    for (const std::int64_t time : {std::int64_t{-1}, INT64_MAX, std::int64_t{-2}, day_ms})
        ASSERT_TRUE(writer->add_tombstone({0, Offset(offset++), Timestamp(time)}));
    ASSERT_TRUE(writer->commit({{{0, Offset(offset)}}}));
    std::map<iceberg::Partition, std::int64_t> rows;
    for (const auto& [file, origin] : entries()) rows[file.partition] += file.rows;
    EXPECT_EQ(rows, (decltype(rows){{std::nullopt, 2}, {-1, 1}, {1, 1}}));
}

TEST_F(WriterTest, ScatteredTimestampsGiveOneFileForEachDayUntilTheRoundIsFull) {
    const auto writer = open().value();
    std::int64_t offset = 0;
    for (; offset < 1500; ++offset)
        ASSERT_TRUE(writer->add_tombstone({0, Offset(offset), Timestamp(offset % 500 * day_ms)}));
    ASSERT_TRUE(writer->commit({{{0, Offset(offset)}}}));
    EXPECT_EQ(entries().size(), 500U);
    for (; !writer->is_full() && offset < 9000; ++offset)
        ASSERT_TRUE(writer->add_tombstone({0, Offset(offset), Timestamp(offset * day_ms)}));
    EXPECT_EQ(offset, 1500 + 4000);
}

TEST_F(WriterTest, SchemasOfOpenFilesCountAsTheirMemory) {
    const auto writer = open().value();
    parquet::Field wide{std::string(4000, 'n'), 0, Kind::structure};
    for (int i = 0; i < 900; ++i) wide.children.push_back({fmt::format("f{}", i)});
    ASSERT_TRUE(writer->add_columns({wide}));
    for (std::int64_t day = 0; day < 40; ++day)
        ASSERT_TRUE(writer->add_tombstone({0, Offset(day), Timestamp(day * day_ms)}));
    EXPECT_GT(writer->written_bytes(), 0U);
}

TEST_F(WriterTest, FailedUploadOfTheFirstRowEndsOnlyTheRound) {
    const auto writer = open().value();
    std::vector<std::uint64_t> words(4 << 20);
    std::ranges::generate(words, std::ref(dice));
    const ByteView large(reinterpret_cast<const std::uint8_t*>(words.data()), 32 << 20);
    disk.fail_write = true;
    ASSERT_FALSE(writer->add_bad_row({0, Offset(0), now, large, large}, "x"));
    EXPECT_EQ(writer->commit(writer->progress()).value().outcome, Outcome::expired);
}

TEST_F(WriterTest, FullFileIsUploadedBeforeTheCommit) {
    const auto writer = open().value();
    std::vector<std::uint64_t> words(1 << 17);
    std::ranges::generate(words, std::ref(dice));
    const ByteView mebibyte(reinterpret_cast<const std::uint8_t*>(words.data()), 1 << 20);
    for (std::int64_t offset = 0; offset < 65; ++offset)
        ASSERT_TRUE(writer->add_bad_row({0, Offset(offset), now, {}, mebibyte}, "x"));
    EXPECT_GT(writer->written_bytes(), 16U << 20);
}

TEST_F(WriterTest, RoundsShareOneBudgetAndReturnIt) {
    surroundings.memory = std::make_shared<MemoryBudget>(64 << 20);
    std::vector<std::uint64_t> words(1 << 17);
    const auto add_mebibytes = [&](TableWriter& writer, std::int64_t count) {
        for (std::int64_t offset = 0; offset < count; ++offset) {
            std::ranges::generate(words, std::ref(dice));
            const ByteView mebibyte(reinterpret_cast<const std::uint8_t*>(words.data()), 1 << 20);
            ASSERT_TRUE(writer.add_bad_row({0, Offset(offset), now, {}, mebibyte}, "x"));
        }
    };
    std::vector<std::unique_ptr<TableWriter>> writers;
    for (int round = 0; round < 4; ++round) {
        add_mebibytes(*writers.emplace_back(open().value()), 20);
        EXPECT_LT(surroundings.memory->used_bytes(), (64U + 3 * 8) << 20);
    }
    EXPECT_EQ(writers.front()->written_bytes(), 0U);
    EXPECT_GT(writers.back()->written_bytes(), 0U);
    writers.clear();
    EXPECT_EQ(surroundings.memory->used_bytes(), 0U);
}

TEST_F(WriterTest, PartitioningFollowsTheShapeOnceItsColumnExistsAndReusesFormerSpecs) {
    const auto open_by = [this](const char* transform, const char* column) {
        return TableWriter::open(*catalog, "t", "id", surroundings, false,
                                 {.partition_transform = transform, .partition_column = column})
            .value();
    };
    const auto writer = open_by("month", "created");
    EXPECT_TRUE(writer->lacks_partition_column());
    ASSERT_TRUE(writer->add_columns({{"Created", 0, Kind::utc_timestamp}, {"created_month"}}));
    EXPECT_FALSE(writer->lacks_partition_column());
    EXPECT_EQ(writer->commit(fill(*writer, 2).value()).value().outcome, Outcome::committed);
    EXPECT_EQ(manifests().at(0).spec_id, 1);
    EXPECT_EQ(metadata().spec.fields.at(0).name, "Created_month_");
    open_by("none", "");
    EXPECT_TRUE(metadata().spec.fields.empty());
    open_by("day", "_kafka_timestamp");
    EXPECT_EQ(metadata().spec.id, 0);
    EXPECT_EQ(metadata().specs.size(), 3U);
}

TEST_F(WriterTest, FailedUploadDropsTheRows) {
    const auto writer = open().value();
    const Progress next = fill(*writer, 3).value();
    disk.fail_write = true;
    EXPECT_EQ(writer->commit(next).error().code, Errc::io);
    disk.fail_write = false;
    EXPECT_EQ(writer->commit(next).value().outcome, Outcome::expired);
    EXPECT_EQ(expect_exact(), 0);
}

TEST_F(WriterTest, ManyCommitsLeaveFewManifestsAndKeepSequenceNumbers) {
    const auto writer = open().value();
    set_property("history.expire.max-snapshot-age-ms", "2");
    set_property("write.metadata.previous-versions-max", "1");
    std::vector<iceberg::Origin> origins;
    for (int round = 0; round < 320; ++round) {
        now = now + 1;
        const Commit commit = writer->commit(fill(*writer, 2).value()).value();
        ASSERT_TRUE(commit.outcome == Outcome::committed && !commit.upkeep_failure);
        if (round == 98)
            for (const auto& [file, origin] : entries()) origins.push_back(origin);
    }
    EXPECT_EQ(expect_exact(), 640);
    EXPECT_EQ(manifests().size(), 320U - 3 * 99);
    EXPECT_EQ(manifests()[0].min_sequence_number, 1);
    const auto merged = entries();
    for (std::size_t i = 0; i < origins.size(); ++i) EXPECT_EQ(merged[i].second, origins[i]);
    EXPECT_EQ(metadata().snapshots.size(), 3U);
    EXPECT_EQ(count_files(folder + "/moldau", "-list.avro"), 3U);
    EXPECT_EQ(metadata().totals.at("total-records"), 640);
}

TEST_F(WriterTest, FailedUpkeepIsReportedAndTheCommitStands) {
    for (int round = 0; round < 99; ++round) ASSERT_TRUE(run_round());
    disk.fail_open_of = manifests()[5].location;
    const Commit commit = run_round().value();
    EXPECT_EQ(commit.outcome, Outcome::committed);
    EXPECT_TRUE(commit.upkeep_failure.value().message.starts_with("merging manifests"));
    disk.fail_open_of = "";
    EXPECT_FALSE(run_round().value().upkeep_failure);
    EXPECT_EQ(manifests().size(), 2U);
    EXPECT_EQ(expect_exact(), 303);
}

}  // namespace
}  // namespace moldau::lake
