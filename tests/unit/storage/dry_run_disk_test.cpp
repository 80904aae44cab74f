// The dry-run disk behaves as a real one would, and leaves the real one unchanged.

#include <random>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <moldau/storage/dry_run_disk.h>

#include "support/memory_disk.h"

namespace moldau::storage {
namespace {

std::string describe_files(runtime::Disk& disk) {
    std::string text;
    const auto entries = disk.list("/data").value();
    for (const runtime::DirectoryEntry& entry : entries)
        text += fmt::format("{} {} {}\n", entry.name, entry.size,
                            text_of(runtime::read_whole(disk, "/data/" + entry.name).value()));
    return text;
}

Result<> change_randomly(runtime::Disk& disk, unsigned seed) {
    std::mt19937 random(seed);
    const std::string path = fmt::format("/data/{}", random() % 4);
    const auto kind = random() % 8;
    if (kind == 0) return disk.remove(path);
    if (kind == 1) return disk.rename(path, "/data/renamed");
    MOLDAU_TRY(file, disk.open(path, kind % 2 == 0 ? runtime::OpenMode::create : runtime::OpenMode::read_write));
    if (kind < 4) return file->truncate(random() % 30);
    const std::string text(1 + random() % 9, static_cast<char>('a' + kind));
    const ByteView parts[] = {bytes_of(text), bytes_of("!")};
    return file->write_at(parts, random() % 30);
}

TEST(DryRunDiskTest, RandomChangesMatchARealDiskAndStayInMemory) {
    for (unsigned history = 0; history < 50; ++history) {
        runtime::MemoryDisk real;
        ASSERT_TRUE(real.create_directories("/data"));
        for (const char* path : {"/data/0", "/data/1", "/data/2"})
            ASSERT_TRUE(runtime::overwrite(real, path, bytes_of("the bytes of a real file")));
        const std::string before = describe_files(real);
        runtime::MemoryDisk model;
        model.take_image_of(real);
        DryRunDisk dry(real);
        for (unsigned seed = history * 20; seed < (history + 1) * 20; ++seed) {
            ASSERT_EQ(change_randomly(dry, seed).has_value(), change_randomly(model, seed).has_value()) << seed;
            ASSERT_EQ(describe_files(dry), describe_files(model)) << seed;
        }
        EXPECT_EQ(describe_files(real), before);
    }
}

}  // namespace
}  // namespace moldau::storage
