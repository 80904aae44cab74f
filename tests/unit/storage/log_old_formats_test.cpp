// A partition with records of formats v0 and v1, which Apache Kafka's classes wrote
// (tests/interop/java/moldau/interop/OldFormats.java).

#include <filesystem>
#include <fstream>
#include <iterator>

#include <moldau/protocol/message_set.h>

#include "cleaner_fixture.h"

namespace moldau::storage {
namespace {

/// Fields of a line of old-formats.txt: offset, timestamp, its type, key and value.
std::vector<std::string> fields_of(const std::string& line) {
    std::vector<std::string> fields{""};
    for (const char c : line) {
        if (c == '|') {
            fields.emplace_back();
        } else {
            fields.back() += c;
        }
    }
    return fields;
}

std::optional<std::string> nullable(const std::string& field) {
    return field == "null" ? std::nullopt : std::optional(field);
}

class OldFormatsTest : public CleanerTest {
 protected:
    void SetUp() override {
        CleanerTest::SetUp();
        config = {};
        config.index_interval_bytes = 100;
        config.segment_index_bytes = 1200;
        ASSERT_TRUE(disk.create_directories(log_directory));
        for (const auto& entry : std::filesystem::directory_iterator(MOLDAU_GOLDEN_DIRECTORY "/log/old-formats-0")) {
            std::ifstream in(entry.path(), std::ios::binary);
            golden[entry.path().filename().string()] = Bytes(std::istreambuf_iterator<char>(in), {});
        }
        std::ifstream lines(MOLDAU_GOLDEN_DIRECTORY "/log/old-formats.txt");
        for (std::string line; std::getline(lines, line);) {
            const auto fields = fields_of(line);
            ASSERT_EQ(fields.size(), 5U) << line;
            expected.push_back({Offset(std::stoll(fields[0])), nullable(fields[3]), nullable(fields[4]),
                                Timestamp(std::stoll(fields[1]))});
        }
        ASSERT_GT(expected.size(), 70U);
        end = expected.back().offset + 1;
    }

    void put_files(const std::function<bool(const std::string&)>& wanted = [](const std::string&) { return true; }) {
        for (const auto& [name, content] : golden) {
            if (!wanted(name)) continue;
            auto file = disk.open(runtime::join_path(log_directory, name), runtime::OpenMode::create);
            const ByteView parts[] = {content};
            ASSERT_TRUE((*file)->write_at(parts, 0));
        }
    }
    void open_clean() {
        LogOptions with = options();
        with.clean_shutdown = with.written_by_kafka = true;
        with.recovery_point = with.high_watermark = end;
        open(with);
    }
    void open_unclean() {
        LogOptions with = options();
        with.written_by_kafka = true;
        open(with);
    }

    /// All records, as a consumer finds them that fetches `max_bytes` at once.
    std::vector<Found> consumed(std::size_t max_bytes = 4096) {
        std::vector<Found> found;
        for (Offset at = log->log_start(); at < log->log_end();) {
            auto slice = log->read({.from = at, .max_bytes = max_bytes, .up_to = log->log_end(), .at_least_one = true});
            EXPECT_TRUE(slice) << slice.error().message;
            if (!slice || !slice->file) break;
            if (slice->check) EXPECT_TRUE(slice->check->run(*slice));
            const Bytes bytes = read_slice(*slice);
            const Offset before = at;
            protocol::StoredBatchIterator batches(bytes, 1 << 20);
            for (protocol::BatchView batch; batches.next(batch); at = batch.next_offset())
                for (Found& each : records_of(batch))
                    if (each.offset >= before) found.push_back(std::move(each));
            EXPECT_GT(at, before) << batches.stopped_at().reason;
            if (at <= before) break;
        }
        return found;
    }
    void expect_all_served() {
        EXPECT_EQ(log->log_end(), end);
        EXPECT_EQ(log->files().segment_count(), 4U);
        EXPECT_EQ(consumed(), expected);
        EXPECT_EQ(consumed(1), expected);
    }

    std::map<std::string, Bytes> golden;
    std::vector<Found> expected;
    Offset end;
};

TEST_F(OldFormatsTest, CleanDirectoryIsServedWholeAndLeftUnchanged) {
    put_files();
    open_clean();
    expect_all_served();
    ASSERT_TRUE(log->close());
    for (const auto& [name, content] : golden)
        EXPECT_EQ(disk.content(runtime::join_path(log_directory, name)), content) << name;
}

TEST_F(OldFormatsTest, RecoveryKeepsEverySegmentAndMakesTheIndexesThatKafkaMade) {
    put_files([](const std::string& name) { return name.ends_with(suffix::log) || name == "partition.metadata"; });
    open_unclean();
    expect_all_served();
    crash_and_reopen();
    expect_all_served();
    ASSERT_TRUE(log->close());
    // Apache Kafka forgets all epochs when it appends a message of an old format, but not when it recovers one.
    const ByteView epochs = bytes_of("0\n1\n0 59\n");
    golden[std::string(LeaderEpochCache::file_name)] = Bytes(epochs.begin(), epochs.end());
    for (const auto& [name, content] : golden)
        if (!name.ends_with(suffix::snapshot))
            EXPECT_EQ(disk.content(runtime::join_path(log_directory, name)), content) << name;
}

TEST_F(OldFormatsTest, MissingTimeIndexesOfOldReleasesAreMadeOnce) {
    put_files([](const std::string& name) { return !name.ends_with(suffix::time_index); });
    open_clean();
    expect_all_served();
    ASSERT_TRUE(log->close());
    for (const auto& [name, content] : golden)
        EXPECT_EQ(disk.content(runtime::join_path(log_directory, name)), content) << name;
    disk.writes = 0;
    open_clean();
    EXPECT_EQ(disk.writes, 0U) << "an empty time index is right where no record has a timestamp";
}

TEST_F(OldFormatsTest, TimestampsAreFoundWhereRecordsHaveThem) {
    put_files();
    open_clean();
    protocol::Decompressor decompressor;
    std::vector<Timestamp> targets{Timestamp(0), Timestamp(1'800'000'000'000)};
    for (const Found& each : expected)
        if (each.timestamp != no_timestamp) targets.insert(targets.end(), {each.timestamp, each.timestamp + 1});
    for (const Timestamp target : targets) {
        const auto wanted = std::ranges::find_if(expected, [&](const Found& each) { return each.timestamp >= target; });
        const auto found = log->find_by_timestamp(target, decompressor);
        ASSERT_TRUE(found) << found.error().message;
        ASSERT_EQ(found->has_value(), wanted != expected.end()) << target.value();
        if (!*found) continue;
        EXPECT_EQ((*found)->offset, wanted->offset) << target.value();
        EXPECT_EQ((*found)->timestamp, wanted->timestamp);
    }
    const auto latest = std::ranges::max_element(expected, {}, &Found::timestamp);
    EXPECT_EQ((*log->find_max_timestamp(decompressor))->offset, latest->offset);
}

TEST_F(OldFormatsTest, RetentionGoesByTheFilesAgeWhereThereAreNoTimestamps) {
    config.retention_ms = 1000;
    put_files();
    disk.set_modified(path(0, suffix::log), wall_now - 500);
    open_clean();
    EXPECT_TRUE(delete_old_segments(wall_now, end)->empty());
    EXPECT_FALSE(delete_old_segments(wall_now + 501, end)->empty());
    EXPECT_EQ(log->log_start(), Offset(20));
}

TEST_F(OldFormatsTest, DamageEndsWhatIsSent) {
    for (const std::size_t position : {20UL, 100UL, 600UL}) {
        put_files();
        open_clean();
        disk.content(path(0, suffix::log))[position] ^= 1;
        auto slice = log->read({.from = Offset(0), .max_bytes = 4096, .up_to = log->log_end()});
        ASSERT_TRUE(slice && slice->check);
        const auto checked = slice->check->run(*slice);
        EXPECT_TRUE(checked ? slice->size_bytes <= position : position == 20);
    }
}

TEST_F(OldFormatsTest, RecoveryCutsADamagedMessageThatWasNeverDurable) {
    put_files([](const std::string& name) { return name == "00000000000000000000.log"; });
    Bytes& content = disk.content(path(0, suffix::log));
    content.pop_back();
    open_unclean();
    EXPECT_EQ(log->log_end(), Offset(15)) << "the last wrapper holds five records";
    EXPECT_EQ(consumed(), std::vector<Found>(expected.begin(), expected.begin() + 15));
}

TEST_F(OldFormatsTest, CompactionKeepsTheLastValuesInFormatV2) {
    config.cleanup_delete = false;
    config.cleanup_compact = true;
    config.min_cleanable_dirty_ratio = 0;
    put_files();
    open_clean();
    const auto before = state_of(consumed());
    clean_all();
    const std::vector<Found> left = consumed();
    EXPECT_EQ(state_of(left), before);
    EXPECT_LT(left.size(), 15U);
    for (const Found& each : left)
        EXPECT_EQ(each, *std::ranges::find(expected, each.offset, &Found::offset)) << each.offset.value();
    for (const Bytes& bytes : batches()) EXPECT_EQ(protocol::BatchView(bytes).magic(), protocol::current_magic);
    crash_and_reopen();
    EXPECT_EQ(consumed(), left);
    EXPECT_EQ(log->log_end(), end);
}

}  // namespace
}  // namespace moldau::storage
