#include "table_fixture.h"

namespace moldau::lake {
namespace {

using DirectoryTest = TableTest;

constexpr const char* touch_request = R"({"updates":[{"action":"set-properties","updates":{"a":"b"}}]})";

TEST_F(DirectoryTest, NamesThatAreNoFileNamesAreRejected) {
    for (const std::string& name : std::vector<std::string>{"", ".", "..", "../x", "a/b", "/etc",
                                                            std::string("a\0b", 3), "\xff", std::string(256, 'x')}) {
        EXPECT_EQ(TableWriter::open(*catalog, name, "id", surroundings).error().code, Errc::invalid);
        EXPECT_EQ(catalog->commit(name, touch_request).error().code, Errc::invalid);
        EXPECT_EQ(open(*open_directory_catalog(disk, "/lake", name, surroundings)).error().code, Errc::invalid);
    }
    EXPECT_EQ(count_files("/lake"), 0U);
}

TEST_F(DirectoryTest, FilesStayBelowTheRoot) {
    for (const char* location : {"/lake", "/lake/", "/lakes/x", "/lake/../x", "/lake/a/..", "lake/x", "s3://lake/x",
                                 "file://lake/x", "file:/x", ""}) {
        EXPECT_EQ(files->put(location, {}).error().code, Errc::denied) << location;
        EXPECT_EQ(files->get(location).error().code, Errc::denied);
        EXPECT_EQ(files->remove(location).error().code, Errc::denied);
    }
    ASSERT_TRUE(files->put("file:/lake/a//b", bytes_of("x")));
    disk.lose_unsynced();
    EXPECT_EQ(text_of(files->get("file:///lake/a/b").value()), "x");
    EXPECT_TRUE(files->remove("/lake/a/b"));
    EXPECT_TRUE(files->remove("/lake/a/b"));
    EXPECT_EQ(files->get("/lake/a/b").error().code, Errc::not_found);
}

TEST_F(DirectoryTest, MissingRootLooksNeitherEmptyNorWritable) {
    ASSERT_TRUE(disk.remove("/lake"));
    EXPECT_EQ(catalog->load("t").error().code, Errc::invalid);
    EXPECT_EQ(files->put("/lake/x", {}).error().code, Errc::invalid);
}

TEST_F(DirectoryTest, WrongHintIsIgnoredAndCorrected) {
    for (int round = 0; round < 3; ++round) ASSERT_TRUE(run_round());
    for (const char* hint : {"1", "99", "", "x"}) {
        ASSERT_TRUE(files->put(folder + "/version-hint.text", bytes_of(hint)));
        ASSERT_TRUE(files->put(folder + "/.version-hint.text.crc", {}));
        EXPECT_EQ(expect_exact(), 9);
        EXPECT_EQ(version(), 4);
        EXPECT_EQ(count_files(folder, ".crc"), 0U);
    }
}

TEST_F(DirectoryTest, OldVersionsAreDeletedOnlyIfTheTableSaysSo) {
    ASSERT_TRUE(open());
    set_property("write.metadata.previous-versions-max", "2");
    for (int round = 0; round < 5; ++round) ASSERT_TRUE(run_round());
    EXPECT_EQ(count_files(folder, ".json"), 3U);
    set_property("write.metadata.delete-after-commit.enabled", "false");
    ASSERT_TRUE(run_round());
    EXPECT_EQ(count_files(folder, ".json"), 5U);
}

TEST_F(DirectoryTest, CompressedVersionOrMovedTablePauses) {
    ASSERT_TRUE(open());
    ASSERT_TRUE(disk.create_directories("/lake/space/copy/metadata"));
    ASSERT_TRUE(files->put("/lake/space/copy/metadata/v1.metadata.json", disk.content(folder + "/v1.metadata.json")));
    EXPECT_EQ(catalog->load("copy").error().code, Errc::unsupported);
    ASSERT_TRUE(files->put(folder + "/v2.gz.metadata.json", {}));
    EXPECT_EQ(open().error().code, Errc::unsupported);
}

/// Lets others run once, just before a draft is created or renamed.
class SlowDisk : public runtime::MemoryDisk {
 public:
    Result<std::unique_ptr<runtime::File>> open(const std::string& path, runtime::OpenMode mode) override {
        if (before_draft && mode == runtime::OpenMode::create_new) std::exchange(before_draft, {})();
        return MemoryDisk::open(path, mode);
    }
    Result<> rename_exclusively(const std::string& from, const std::string& to) override {
        if (before_rename) std::exchange(before_rename, {})();
        return MemoryDisk::rename_exclusively(from, to);
    }

    std::function<void()> before_draft;
    std::function<void()> before_rename;
};

class SlowWriterTest : public TableTest {
 protected:
    SlowWriterTest() {
        EXPECT_TRUE(slow_disk.create_directories("/lake"));
        EXPECT_TRUE(open(*shared));
        EXPECT_TRUE(shared->commit(
            "t",
            R"({"updates":[{"action":"set-properties","updates":{"write.metadata.previous-versions-max":"1"}}]})"));
    }

    SlowDisk slow_disk;
    std::unique_ptr<Catalog> shared = open_directory_catalog(slow_disk, "/lake", "space", surroundings);
};

TEST_F(SlowWriterTest, NumberOfDeletedVersionIsNotTakenAgain) {
    for (auto* pause : {&slow_disk.before_draft, &slow_disk.before_rename}) {
        *pause = [this] {
            for (int i = 0; i < 5; ++i) EXPECT_TRUE(shared->commit("t", touch_request));
            slow_disk.after_rename = [](const std::string& to) { ADD_FAILURE() << to; };
        };
        EXPECT_EQ(shared->commit("t", touch_request).error().code, Errc::exists);
        slow_disk.after_rename = {};
        EXPECT_EQ(slow_disk.list(folder)->size(), 3U);  // two versions and the hint
    }
}

TEST_F(SlowWriterTest, NumberThatAnotherEngineDeletedIsNoSuccess) {
    slow_disk.before_rename = [this] {
        EXPECT_TRUE(slow_disk.rename(folder + "/v2.metadata.json", folder + "/v9.metadata.json"));
    };
    EXPECT_FALSE(shared->commit("t", touch_request));
    EXPECT_FALSE(shared->load("t").value().metadata.contains(R"("a":"b")"));
}

TEST(DirectoryPowerCut, LoadedAndConfirmedOffsetsSurvive) {
    for (std::size_t cut = 1; cut < 400; ++cut) {
        SCOPED_TRACE(cut);
        TableWorld world(cut);
        if (cut > 30) {
            ASSERT_TRUE(world.open());
            world.set_property("write.metadata.previous-versions-max", "1");
        }
        world.disk.changes_left = cut / 2 + 1;
        std::int64_t durable = 0;
        for (; world.run_round(); durable += 3) world.now = world.now + 2 * TableWorld::day_ms;
        if (cut % 2 == 0) {
            // The process has died, and the power fails only after its successor has loaded the table.
            world.disk.changes_left = SIZE_MAX;
            durable = TableWorld::end_of(world.open().value()->progress());
        }
        world.disk.lose_some_unsynced([&world] { return world.dice() % 2 == 0; });
        world.disk.changes_left = SIZE_MAX;
        ASSERT_TRUE(world.run_round());
        EXPECT_GE(world.expect_exact(), durable + 3);
        EXPECT_EQ(world.count_files(TableWorld::folder, ".draft"), 0U);
    }
}

}  // namespace
}  // namespace moldau::lake
