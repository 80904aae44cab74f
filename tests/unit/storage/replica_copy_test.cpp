#include <map>
#include <string>

#include <gtest/gtest.h>

#include <moldau/storage/journal_format.h>
#include <moldau/storage/log_names.h>
#include <moldau/storage/replica_copy.h>

#include "support/memory_disk.h"

namespace moldau::storage {
namespace {

class ReplicaCopyTest : public testing::Test {
 protected:
    using Files = std::map<std::string, std::string>;

    void SetUp() override { ASSERT_TRUE(disk.create_directories("/from")); }
    static std::string name(int base, std::string_view suffix) { return offset_file_name(Offset(base), suffix); }
    void write(const std::string& file, const std::string& content) {
        ASSERT_TRUE(runtime::write_atomically(disk, "/from/" + file, bytes_of(content)));
    }
    Files files_in(const std::string& directory) {
        Files files;
        for (const auto& entry : *disk.list(directory))
            files[entry.name] = text_of(disk.content(runtime::join_path(directory, entry.name)));
        return files;
    }

    runtime::MemoryDisk disk;
    ReplicaCopy copy{disk, "/from", "/to"};
};

TEST_F(ReplicaCopyTest, StepsStayWithinTheirSizeAndTheActiveSegmentsEnd) {
    write(name(0, suffix::log), "0123456789");
    write(name(5, suffix::log), "abc, and a write that failed");
    write(name(5, suffix::index), "changes");
    const CopyBounds bounds{.active_base = Offset(5), .active_bytes = 3, .recovery_point = Offset(5)};
    EXPECT_EQ(copy.advance(bounds, 8), 8U);
    EXPECT_EQ(copy.advance(bounds, 8), 5U);
    EXPECT_EQ(copy.advance(bounds, 8), 0U);
    EXPECT_EQ(files_in("/to"), (Files{{name(0, suffix::log), "0123456789"}, {name(5, suffix::log), "abc"}}));
}

TEST_F(ReplicaCopyTest, FinishFollowsAppendsRetentionAndRebuiltIndexes) {
    write(name(0, suffix::log), "expires");
    write(name(3, suffix::log), "closed");
    write(name(3, suffix::index), "damaged index");
    write(name(5, suffix::log), "abc");
    ASSERT_TRUE(copy.advance({.active_base = Offset(5), .active_bytes = 3, .recovery_point = Offset(5)}, 100));
    EXPECT_EQ(files_in("/to"), files_in("/from"));

    ASSERT_TRUE(disk.remove("/from/" + name(0, suffix::log)));
    write(name(3, suffix::index), "rebuilt");
    write(name(5, suffix::log), "abcdef");
    write(name(7, suffix::log), "");
    write("leader-epoch-checkpoint", "epochs");
    const Files expected = files_in("/from");
    write(name(0, suffix::log) + ".deleted", "expires");
    write(journal_marker_name(JournalToken{7}), "");
    ASSERT_TRUE(copy.finish());
    EXPECT_EQ(files_in("/to"), expected);
}

}  // namespace
}  // namespace moldau::storage
