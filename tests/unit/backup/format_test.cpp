#include <gtest/gtest.h>

#include <moldau/backup/format.h>

namespace moldau::backup {
namespace {

constexpr std::string_view backup_of_version_1 =
    R"({"version":1,"cluster_id":"c","declaration":"topics: []\n","topics":[{"name":"t","id":"lr7z_0A1T7-rB_TesGAw1g",)"
    R"("log_starts":[[1,5]]}],"groups":[{"id":"g","type":"share","topics":[{"name":"t","offsets":[[0,7]]}]}],)"
    R"("schemas":[{"key":"k","value":null},{"key_base64":"/w==","value":"v"}]})";

constexpr std::string_view backup_of_version_2 =
    R"({"version":2,"cluster_id":"c","defects":[{"text":"it lacks the newest schemas"}],"declaration_base64":"/w==",)"
    R"("packs":[[1000,7,900]],"topics":[{"name":"t","id":"lr7z_0A1T7-rB_TesGAw1g","holds_records":true,"partitions":)"
    R"([{"index":1,"start":5,"copied_end":10,"copied_epoch":2,"truncations":1,"lagging":true,"extents":)"
    R"([[8,20,3,990,0,100,800,4294967295]]}]}],"deletions":[{"name":"old","id":"Ar7z_0A1T7-rB_TesGAw1g","until":5000}],)"
    R"("groups":[],"schemas":[]})"
    "\n";

TEST(Backup, Version1IsRead) {
    const Backup backup = parse_backup(backup_of_version_1).value();
    EXPECT_EQ(backup.topics.at("t").partitions.at(1), (PartitionBackup{Offset(5), Offset(5)}));
    EXPECT_TRUE(backup.groups.at("g").is_share);
    EXPECT_EQ(backup.schemas, (std::vector<Backup::SchemaRecord>{{"k", std::nullopt}, {"\xff", "v"}}));
    EXPECT_TRUE(backup.is_complete());
    EXPECT_FALSE(backup.names_ends);
}

TEST(Backup, Version2IsReadAndWrittenAgain) {
    const Backup backup = parse_backup(backup_of_version_2).value();
    const Extent extent{Offset(8), Offset(20), LeaderEpoch(3), Timestamp(990), {Timestamp(1000), 7},
                        100,       800,        UINT32_MAX};
    EXPECT_EQ(backup.topics.at("t").partitions.at(1).extents, std::vector{extent});
    EXPECT_EQ(backup.describe_lack(), "it lacks the newest schemas; it lacks the newest records of t-1");
    EXPECT_EQ(write_backup(backup), backup_of_version_2);
}

TEST(Backup, LaterEpochsAreReadAndWrittenAgain) {
    std::string text(backup_of_version_2);
    text.insert(text.find(R"("extents")"), R"("later_epochs":[[3,12]],)");
    const Backup backup = parse_backup(text).value();
    const storage::EpochStart epoch{LeaderEpoch(3), Offset(12)};
    EXPECT_EQ(backup.topics.at("t").partitions.at(1).later_epochs, std::vector{epoch});
    EXPECT_EQ(write_backup(backup), text);
}

TEST(Backup, OptionalMembersAreWrittenAndReadAgain) {
    Backup backup = parse_backup(backup_of_version_2).value();
    Backup::Topic& topic = backup.topics.at("t");
    topic.origin = "owner/2";
    topic.source_id = Uuid::from_halves(5, 6);
    topic.partitions.at(1).seen_end = Offset(25);
    topic.partitions.at(1).last_batch = {Offset(20), UINT32_MAX};
    backup.groups["g"] = {false, {{"t", {{1, Offset(7)}}}}, {{{"t", 1}, "\xff"}}};
    backup.unfinished = {{"u", "owner/1"}};
    backup.left_out = {"the schema"};
    backup.left_out_count = 7;
    backup.writer = {NodeId(1), Uuid::from_halves(3, 4), Offset(9), "host:9092", 5, 77};
    backup.catalogue = topic.partitions;
    backup.lost_records = {{"t", topic.id, Timestamp(700)}, {"t", topic.id, Timestamp(800)}};
    EXPECT_TRUE(parse_backup(write_backup(backup)).value() == backup);
}

TEST(Backup, AbsentCatalogueDiffersFromAnEmptyOne) {
    Backup backup = parse_backup(backup_of_version_2).value();
    EXPECT_FALSE(backup.catalogue);
    backup.catalogue = Backup::Partitions();
    EXPECT_TRUE(parse_backup(write_backup(backup)).value().catalogue);
}

TEST(Backup, LaggingCatalogueMakesItIncomplete) {
    Backup backup;
    backup.catalogue = Backup::Partitions{{3, PartitionBackup{.is_lagging = true}}};
    EXPECT_EQ(backup.describe_lack(), "it lacks the newest records of __remote_log_metadata-3");
}

TEST(Backup, ReplacedHistoryOfAnEarlierReleaseIsRead) {
    std::string text(backup_of_version_2);
    text.insert(text.find(R"("partitions")"), R"("foreign_segments":[{"id":"AAAAAAAAAAEAAAAAAAAAAg","forked_at":8}],)");
    text.insert(text.find(R"("groups")"), R"("forked_at":900,"copiers":[],"clone_writers":[],)");
    const ReplacedHistory expected{Timestamp(900), {{Uuid::from_halves(1, 2), Timestamp(8)}}};
    EXPECT_TRUE(parse_backup(text).value().replaced == expected);
}

TEST(Backup, CutOrLaterOneIsRejected) {
    for (const std::string_view text : {backup_of_version_1, backup_of_version_2})
        for (std::size_t size = 0; size + 1 < text.size(); ++size)
            EXPECT_EQ(parse_backup(text.substr(0, size)).error().code, Errc::corrupt);
    EXPECT_EQ(parse_backup(R"({"version":3})").error().code, Errc::unsupported);
}

TEST(Backup, ExtentThatDoesNotFitIsRejected) {
    for (const std::string_view row : {"[11,20,3,990,0", "[8,10,3,990,0", "[8,20,3,990,1"}) {
        std::string text(backup_of_version_2);
        const std::string_view valid = "[8,20,3,990,0";
        EXPECT_FALSE(parse_backup(text.replace(text.find(valid), valid.size(), row))) << row;
    }
}

TEST(BackupName, GenerationsOfOneClusterShareOnlyTheirPrefix) {
    const TopicId catalogue = Uuid::from_halves(0x123456789abcdef0, 2);
    EXPECT_EQ(owner_of(catalogue, 0), catalogue);
    for (const std::int64_t generation : {std::int64_t{1}, std::int64_t{INT64_MAX}}) {
        const TopicId owner = owner_of(catalogue, generation);
        EXPECT_NE(owner, catalogue);
        EXPECT_TRUE(owner_folder(owner).starts_with(generations_prefix(catalogue)));
        EXPECT_FALSE(are_generations(owner, Uuid::from_halves(1, 2)));
    }
}

TEST(BackupName, OnlyItsOwnKeysAreBackupsAndPacks) {
    const BackupName name{Uuid::from_halves(1, 2), Timestamp(99)};
    const PackName pack{Timestamp(99), 5};
    EXPECT_EQ(parse_backup_name(name.key()), name);
    EXPECT_EQ(parse_pack_name(pack.key(name.owner), name.owner), pack);
    EXPECT_FALSE(parse_backup_name(pack.key(name.owner)));
    for (const std::string& key : {std::string("moldau/.json"), "x/" + name.key(), std::string(),
                                   owner_folder(name.owner) + "backups/99.json", pack.key(Uuid::from_halves(3, 4))}) {
        EXPECT_FALSE(parse_backup_name(key)) << key;
        EXPECT_FALSE(parse_pack_name(key, name.owner)) << key;
    }
}

}  // namespace
}  // namespace moldau::backup
