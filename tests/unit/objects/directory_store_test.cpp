#include "directory_store.h"

#include <gtest/gtest.h>

#include "support/memory_disk.h"

namespace moldau::objects {
namespace {

class DirectoryStoreTest : public testing::Test {
 protected:
    void SetUp() override { ASSERT_TRUE(disk.create_directories("/store")); }
    Result<> put(const std::string& key, std::string_view text) { return store.put(key, Content::of(bytes_of(text))); }
    std::vector<ObjectEntry> list(const std::string& prefix) {
        std::vector<ObjectEntry> entries;
        EXPECT_TRUE(store.list(prefix, [&entries](ObjectEntry entry) { entries.push_back(std::move(entry)); }));
        return entries;
    }

    runtime::MemoryDisk disk;
    DirectoryStore store{disk, "/store"};
};

TEST_F(DirectoryStoreTest, RangeEndsWithTheObject) {
    ASSERT_TRUE(put("a/b", "012345"));
    EXPECT_EQ(text_of(store.get("a/b", {4, 10}).value()), "45");
    EXPECT_TRUE(store.get("a/b", {7, 1}).value().empty());
    EXPECT_EQ(store.get("a/c", {0, 1}).error().code, Errc::not_found);
}

TEST_F(DirectoryStoreTest, PrefixMayEndWithinAName) {
    for (const char* key : {"a/b/1", "a/bc/2", "a/c/3", "b"}) ASSERT_TRUE(put(key, "x"));
    EXPECT_EQ(list("a/b"), (std::vector<ObjectEntry>{{"a/b/1", 1}, {"a/bc/2", 1}}));
    EXPECT_EQ(list("").size(), 4U);
}

TEST_F(DirectoryStoreTest, FailedWriteLeavesNothing) {
    disk.fail_sync = true;
    EXPECT_FALSE(put("a/b", "x"));
    EXPECT_TRUE(disk.list("/store/a").value().empty());
}

TEST_F(DirectoryStoreTest, TemporaryFilesAreListedApartFromObjects) {
    ASSERT_TRUE(put("a/b", "x"));
    ASSERT_TRUE(disk.open("/store/a/c.12345678.moldau-tmp", runtime::OpenMode::create_new));
    std::vector<std::string> keys;
    ASSERT_TRUE(store.list_temporary("a/", [&keys](ObjectEntry entry, Timestamp) { keys.push_back(entry.key); }));
    EXPECT_EQ(keys, std::vector<std::string>{"a/c.12345678.moldau-tmp"});
    EXPECT_EQ(list("").size(), 1U);
}

TEST_F(DirectoryStoreTest, KeyCannotLeaveTheRoot) {
    for (const char* key : {"../x", "/x", "a/../../x", ""}) EXPECT_EQ(put(key, "x").error().code, Errc::invalid) << key;
}

TEST_F(DirectoryStoreTest, MissingRootIsNeitherEmptyNorCreated) {
    ASSERT_TRUE(disk.remove("/store"));
    EXPECT_EQ(put("a", "x").error().code, Errc::invalid);
    EXPECT_EQ(store.get("a", {0, 1}).error().code, Errc::invalid);
    EXPECT_FALSE(store.list("", [](const ObjectEntry&) {}));
}

}  // namespace
}  // namespace moldau::objects
