#include <gtest/gtest.h>

#include <moldau/tiering/backup.h>
#include <moldau/tiering/restoration.h>

#include "copies.h"

namespace moldau::tiering {
namespace {

Manifest stored_copy(const Epochs& epochs, std::int64_t end) {
    return manifest_of(copy_of(epochs, end), {});
}

OffsetRange range(std::int64_t start, std::int64_t end) {
    return {Offset(start), Offset(end)};
}

TEST(Restoration, NewestEpochWinsOverLongerHistory) {
    const std::vector copies{stored_copy({{0, 0}}, 10), stored_copy({{0, 10}}, 50),
                             stored_copy({{0, 10}, {1, 15}}, 20)};
    EXPECT_EQ(newest_copy(copies).end, Offset(20));
    const Restoration chosen =
        choose_copies(copies, history_of({{0, 0}, {1, 15}}), Offset(4), GapRule::stop_before_first);
    EXPECT_EQ(chosen.offsets, range(4, 20));
    EXPECT_EQ(chosen.copies.size(), 2U);
    EXPECT_EQ(chosen.copies.front().epochs.front().start_offset, Offset(4));
}

TEST(Restoration, TakesOneSideOfAGap) {
    const std::vector copies{stored_copy({{0, 0}}, 10), stored_copy({{0, 20}}, 30), stored_copy({{0, 40}}, 50)};
    const Restoration first = choose_copies(copies, history_of({{0, 0}}), Offset(0), GapRule::stop_before_first);
    const Restoration last = choose_copies(copies, history_of({{0, 0}}), Offset(0), GapRule::begin_after_last);
    EXPECT_EQ(first.offsets, range(0, 10));
    EXPECT_EQ(first.gap, range(10, 20));
    EXPECT_EQ(last.offsets, range(40, 50));
    EXPECT_EQ(last.gap, range(30, 40));
}

constexpr std::string_view backup_of_version_1 =
    R"({"version":1,"cluster_id":"c","declaration":"topics: []\n","topics":[{"name":"t","id":"lr7z_0A1T7-rB_TesGAw1g",)"
    R"("log_starts":[[1,5]]}],"groups":[{"id":"g","type":"share","topics":[{"name":"t","offsets":[[0,7]]}]}],)"
    R"("schemas":[{"key":"k","value":null},{"key_base64":"/w==","value":"v"}]})";

TEST(Backup, Version1IsReadAndWrittenAgain) {
    const Backup backup = parse_backup(backup_of_version_1).value();
    EXPECT_EQ(backup.topics.at("t").log_starts.at(1), Offset(5));
    EXPECT_TRUE(backup.groups.at("g").is_share);
    EXPECT_EQ(backup.schemas, (std::vector<Backup::SchemaRecord>{{"k", std::nullopt}, {"\xff", "v"}}));
    EXPECT_EQ(parse_backup(write_backup(backup)).value(), backup);
}

TEST(Backup, CutOrLaterOneIsRejected) {
    for (std::size_t size = 0; size < backup_of_version_1.size(); ++size)
        EXPECT_EQ(parse_backup(backup_of_version_1.substr(0, size)).error().code, Errc::corrupt);
    EXPECT_EQ(parse_backup(R"({"version":2})").error().code, Errc::unsupported);
}

TEST(BackupName, OnlyItsOwnKeysAreBackups) {
    const BackupName name{Uuid::from_halves(1, 2), Timestamp(99)};
    EXPECT_EQ(parse_backup_name(name.key()), name);
    for (const std::string& key :
         {std::string("moldau/.json"), "x/" + name.key(), backup_folder(name.owner) + "99.json"})
        EXPECT_FALSE(parse_backup_name(key)) << key;
}

}  // namespace
}  // namespace moldau::tiering
