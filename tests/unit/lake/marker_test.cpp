#include <moldau/lake/marker.h>

#include "table_fixture.h"

namespace moldau::lake {
namespace {

/// The share is unmounted just before a chosen access to the directory.
class Share : public runtime::MemoryDisk {
 public:
    Result<std::unique_ptr<runtime::File>> open(const std::string& path, runtime::OpenMode mode) override {
        count_access();
        return MemoryDisk::open(path, mode);
    }
    Result<bool> exists(const std::string& path) override {
        count_access();
        return MemoryDisk::exists(path);
    }

    bool is_unmounted() { return MemoryDisk::exists("/share").value(); }

    void mount() {
        EXPECT_TRUE(rename("/lake", "/hidden"));
        EXPECT_TRUE(rename("/share", "/lake"));
    }

    int accesses_left = -1;

 private:
    void count_access() {
        if (accesses_left-- != 0) return;
        EXPECT_TRUE(rename("/lake", "/share"));
        EXPECT_TRUE(create_directories("/lake"));
    }
};

struct SharedWorld : TableWorld {
    SharedWorld() {
        const std::string marker = mark_directory(share, "/lake", Uuid::from_halves(1, 2)).value();
        files = local_files(share, "/lake");
        catalog = require_marker(open_directory_catalog(share, "/lake", "space", surroundings), share, "/lake", marker);
        EXPECT_TRUE(run_round());
    }

    void expect_all_rows() {
        std::int64_t rows = 0;
        for (const auto& [file, origin] : entries()) {
            EXPECT_TRUE(files->get(file.location)) << file.location;
            rows += file.rows;
        }
        EXPECT_EQ(rows, end_of(open().value()->progress()));
    }

    Share share;
};

TEST(Marker, UnmountAtAnyMomentOfARoundIsNamed) {
    for (int accesses = 0;; ++accesses) {
        SCOPED_TRACE(accesses);
        SharedWorld world;
        world.share.accesses_left = accesses;
        const Result<Commit> done = world.run_round();
        if (!world.share.is_unmounted()) {
            EXPECT_GT(accesses, 10);
            break;
        }
        if (!done) EXPECT_TRUE(done.error().message.ends_with("mount it again")) << done.error().message;
        world.share.mount();
        ASSERT_TRUE(world.run_round());
        world.expect_all_rows();
    }
}

TEST(Marker, ShareThatIsAwayForAPartOfARoundLosesNoRow) {
    SharedWorld world;
    const std::unique_ptr<TableWriter> writer = world.open().value();
    world.share.accesses_left = 0;
    Offset next = writer->progress().offsets.at(0);
    // Rows of many days make it upload files before the commit.
    for (Timestamp time = world.now; !world.share.is_unmounted(); time = time + TableWorld::day_ms) {
        static_cast<void>(writer->add_tombstone({0, next, time}));
        next = next + 1;
    }
    world.share.mount();
    ASSERT_TRUE(writer->commit({{{0, next}}}));
    ASSERT_TRUE(world.run_round());
    world.expect_all_rows();
}

}  // namespace
}  // namespace moldau::lake
