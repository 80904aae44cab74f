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

TEST(Marker, UnmountAtAnyMomentOfARoundIsNamedAndLosesNoRow) {
    for (int accesses = 0;; ++accesses) {
        SCOPED_TRACE(accesses);
        TableWorld world;
        Share share;
        const std::string marker = mark_directory(share, "/lake", Uuid::from_halves(1, 2)).value();
        world.files = local_files(share, "/lake");
        world.catalog =
            require_marker(open_directory_catalog(share, "/lake", "space", world.surroundings), share, "/lake", marker);
        ASSERT_TRUE(world.run_round());

        share.accesses_left = accesses;
        auto writer = TableWriter::open(*world.catalog, "t", "id", world.surroundings, true);
        const Result<Progress> next = writer ? world.fill(**writer, 3) : std::unexpected(writer.error());
        const Result<Commit> done = next ? (*writer)->commit(*next) : std::unexpected(next.error());
        if (!share.is_unmounted()) {
            EXPECT_GT(accesses, 10);
            break;
        }
        if (!done) EXPECT_TRUE(done.error().message.ends_with("mount it again")) << done.error().message;

        share.mount();
        if (next && !done) ASSERT_TRUE((*writer)->commit(*next));
        ASSERT_TRUE(world.run_round());
        std::int64_t rows = 0;
        for (const auto& [file, origin] : world.entries()) {
            EXPECT_TRUE(world.files->get(file.location));
            rows += file.rows;
        }
        EXPECT_EQ(rows, TableWorld::end_of(world.open().value()->progress()));
    }
}

}  // namespace
}  // namespace moldau::lake
