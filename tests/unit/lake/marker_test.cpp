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

/// Like a REST catalog with a file: location, it works while the share with the tables' files is away.
class CatalogElsewhere final : public Catalog {
 public:
    CatalogElsewhere(std::unique_ptr<Catalog> catalog, std::shared_ptr<Files> files)
        : catalog_(std::move(catalog)), files_(std::move(files)) {}

    std::string name() const override { return catalog_->name(); }
    Result<LoadedTable> load(const std::string& table) override { return with_files(catalog_->load(table)); }
    Result<LoadedTable> create(const std::string& table, const std::string& request) override {
        return with_files(catalog_->create(table, request));
    }
    Result<std::string> commit(const std::string& table, const std::string& request) override {
        return catalog_->commit(table, request);
    }
    void cancel() override { catalog_->cancel(); }

 private:
    Result<LoadedTable> with_files(Result<LoadedTable> table) const {
        if (table) table->files = files_;
        return table;
    }

    std::unique_ptr<Catalog> catalog_;
    std::shared_ptr<Files> files_;
};

enum class CatalogPlace : std::uint8_t { share, elsewhere };

struct SharedWorld : TableWorld {
    explicit SharedWorld(CatalogPlace place) {
        EXPECT_TRUE(share.create_directories("/lake"));
        files = local_files(share, "/lake");
        start_broker(place);
        EXPECT_TRUE(run_round());
    }

    void start_broker(CatalogPlace place) {
        const Uuid new_marker = Uuid::from_halves(dice(), dice());
        if (place == CatalogPlace::share) {
            catalog = require_marker(open_directory_catalog(share, "/lake", "space", surroundings), share, "/lake",
                                     mark_directory(share, "/lake", new_marker).value());
        } else {
            catalog = std::make_unique<CatalogElsewhere>(open_directory_catalog(disk, "/lake", "space", surroundings),
                                                         marked_local_files(share, "/lake", new_marker));
        }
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

class Marker : public testing::TestWithParam<CatalogPlace> {};

TEST_P(Marker, UnmountAtAnyMomentOfARoundIsNamed) {
    for (int accesses = 0;; ++accesses) {
        SCOPED_TRACE(accesses);
        SharedWorld world(GetParam());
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

TEST_P(Marker, ShareThatIsAwayForAPartOfARoundLosesNoRow) {
    SharedWorld world(GetParam());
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

INSTANTIATE_TEST_SUITE_P(Catalog, Marker, testing::Values(CatalogPlace::share, CatalogPlace::elsewhere),
                         [](const auto& run) { return run.param == CatalogPlace::share ? "InTheShare" : "Elsewhere"; });

TEST(MarkedLocalFiles, BrokerThatStartsBeforeTheMountLosesNoRow) {
    SharedWorld world(CatalogPlace::elsewhere);
    world.start_broker(CatalogPlace::elsewhere);
    world.share.accesses_left = 0;
    const std::unique_ptr<TableWriter> writer = world.open().value();
    const Progress next = world.fill(*writer, 3).value();
    ASSERT_FALSE(writer->commit(next));
    world.share.mount();
    const Result<Commit> repeated = writer->commit(next);
    ASSERT_FALSE(repeated);
    EXPECT_TRUE(repeated.error().message.contains("restart the broker")) << repeated.error().message;
    world.start_broker(CatalogPlace::elsewhere);
    ASSERT_TRUE(world.run_round());
    world.expect_all_rows();
}

TEST(MarkedLocalFiles, MissingRootIsNotCreated) {
    runtime::MemoryDisk disk;
    const std::shared_ptr<Files> files = marked_local_files(disk, "/lake", Uuid::from_halves(1, 2));
    EXPECT_FALSE(files->put("file:/lake/a", bytes_of("x")));
    EXPECT_FALSE(disk.exists("/lake").value());
    ASSERT_TRUE(disk.create_directories("/lake"));
    EXPECT_TRUE(files->put("file:/lake/a", bytes_of("x")));
}

}  // namespace
}  // namespace moldau::lake
