#include <random>

#include <gtest/gtest.h>

#include <moldau/iceberg/metadata_updates.h>
#include <moldau/iceberg/requests.h>
#include <moldau/iceberg/upkeep.h>

namespace moldau::iceberg {
namespace {

class MetadataTest : public testing::Test {
 protected:
    MetadataTest() {
        const Schema schema{0, {{"t", 1, "timestamptz", false, {}, R"({"doc":"when"})"}}, {}};
        const Properties properties{{"history.expire.max-snapshot-age-ms", "10"}};
        text = apply_create(create_request("t", schema, {}, properties), "/t", {}, Timestamp(0)).value();
        table = parse_metadata(text).value();
    }

    Result<> apply(const std::string& request) {
        MOLDAU_TRY(updated, apply_commit(text, "/t/previous", request, Timestamp(0)));
        text = updated.text;
        table = parse_metadata(text).value();
        return {};
    }

    /// The snapshot's time is its id.
    std::string append(std::int64_t id) const {
        return append_request(table, next_snapshot(table, SnapshotId(id), Timestamp(id)), {1, 5, 9}, {});
    }

    Result<> point(std::string_view name, std::string_view type, std::int64_t id, std::string_view more = "") {
        return apply(fmt::format(
            R"({{"updates":[{{"action":"set-snapshot-ref","ref-name":"{}","type":"{}","snapshot-id":{}{}}}]}})", name,
            type, id, more));
    }

    std::vector<std::int64_t> expired_at(std::int64_t now) const {
        std::vector<std::int64_t> ids;
        for (const Snapshot& snapshot : plan_expiry(table, Timestamp(now))) ids.push_back(snapshot.id.value());
        return ids;
    }

    std::string text;
    TableMetadata table;
};

TEST_F(MetadataTest, LateCommitConflictsAlsoAfterRollback) {
    ASSERT_TRUE(apply(append(1)));
    const std::string late = append(3);
    ASSERT_TRUE(apply(append(2)));
    EXPECT_EQ(table.totals.at("total-records"), 10);
    EXPECT_EQ(apply(late).error().code, Errc::exists);
    ASSERT_TRUE(point("main", "branch", 1));
    EXPECT_EQ(apply(late).error().code, Errc::exists);
}

TEST_F(MetadataTest, CommitsKeepCommentsAndSettingsOfTheBranch) {
    ASSERT_TRUE(apply(append(1)));
    ASSERT_TRUE(point("main", "branch", 1, R"(,"min-snapshots-to-keep":7)"));
    const std::string request = schema_request(table, unite(table, {{"new"}}).value());
    ASSERT_TRUE(apply(request));
    EXPECT_EQ(apply(request).error().code, Errc::exists);
    ASSERT_TRUE(apply(append(2)));
    EXPECT_EQ(table.schema.id, 1);
    EXPECT_EQ(table.last_column_id, 2);
    EXPECT_EQ(table.schema.columns.at(0).other_members, R"({"doc":"when"})");
    EXPECT_EQ(table.references.at("main").min_snapshots, 7);
}

TEST_F(MetadataTest, UnknownOrInconsistentRequestIsRejected) {
    for (const char* request : {"{", R"({"requirements":[{"type":"x"}]})", R"({"updates":[{"action":"x"}]})",
                                R"({"updates":[{"action":"set-current-schema","schema-id":-1}]})",
                                R"({"updates":[{"action":"add-schema","schema":3}]})"})
        EXPECT_EQ(apply(request).error().code, Errc::invalid) << request;
    EXPECT_EQ(point("main", "branch", 5).error().code, Errc::invalid);
}

TEST_F(MetadataTest, DamagedTextNeverCrashes) {
    ASSERT_TRUE(apply(append(1)));
    std::mt19937 dice(1);
    for (int round = 0; round < 4000; ++round) {
        std::string metadata = text;
        std::string request = append(2);
        std::string& damaged = round % 2 == 0 ? metadata : request;
        damaged[dice() % damaged.size()] = "x9-0"[dice() % 4];
        const auto updated = apply_commit(metadata, "/t/previous", request, Timestamp(5));
        EXPECT_TRUE(!updated || parse_metadata(updated->text));
    }
}

TEST_F(MetadataTest, ExpiryKeepsWhatReferencesAndOtherEnginesNeed) {
    for (std::int64_t id = 1; id <= 12; ++id) ASSERT_TRUE(apply(append(id)));
    ASSERT_TRUE(point("audit", "tag", 2));
    ASSERT_TRUE(point("side", "branch", 5, R"(,"min-snapshots-to-keep":2)"));
    EXPECT_EQ(expired_at(20), (std::vector<std::int64_t>{1, 3, 6, 7, 8, 9}));
    EXPECT_EQ(expired_at(99), (std::vector<std::int64_t>{1, 3, 6, 7, 8, 9, 10, 11}));
    table.properties["history.expire.min-snapshots-to-keep"] = "3";
    EXPECT_EQ(expired_at(99), (std::vector<std::int64_t>{1, 3, 6, 7, 8, 9}));
    table.snapshots.at(SnapshotId(8)).is_ours = false;
    EXPECT_EQ(expired_at(99), (std::vector<std::int64_t>{1, 3, 6})) << "the ancestry after it must have no gap";
    table.properties["gc.enabled"] = "False";
    EXPECT_TRUE(expired_at(99).empty());
}

TEST_F(MetadataTest, YoungSnapshotsExpireBeyondTheirLimit) {
    for (std::int64_t id = 1; id <= 5; ++id) ASSERT_TRUE(apply(append(id)));
    EXPECT_TRUE(expired_at(5).empty());
    table.last_sequence_number = max_snapshots + 3;
    EXPECT_EQ(expired_at(5), (std::vector<std::int64_t>{1, 2, 3}));
    table.properties["history.expire.min-snapshots-to-keep"] = "4";
    EXPECT_EQ(expired_at(5), (std::vector<std::int64_t>{1}));
}

TEST_F(MetadataTest, ExpiryConflictsWithNewTag) {
    for (std::int64_t id = 1; id <= 3; ++id) ASSERT_TRUE(apply(append(id)));
    const std::string request = expiry_request(table, plan_expiry(table, Timestamp(99)));
    ASSERT_TRUE(point("audit", "tag", 1));
    EXPECT_EQ(apply(request).error().code, Errc::exists);
    ASSERT_TRUE(apply(expiry_request(table, plan_expiry(table, Timestamp(99)))));
    EXPECT_EQ(table.snapshots.size(), 2U);
    EXPECT_TRUE(text.contains(R"("snapshot-log":[{"timestamp-ms":3,"snapshot-id":3}])")) << text;
}

TEST_F(MetadataTest, MergeTakesOnlyOurSmallManifestsOfTheDefaultSpec) {
    const std::string ours = "/t/metadata/moldau/moldau-1-manifest.avro";
    std::vector<ManifestFile> manifests{{"/moldau/metadata/1-m0.avro", 9}, {ours, small_manifest_bytes}, {ours, 9, 1}};
    manifests.resize(2 + manifests_per_merge, {ours, 9});
    EXPECT_TRUE(plan_merge(table, manifests).empty());
    manifests.push_back({ours, 9});
    EXPECT_EQ(plan_merge(table, manifests).size(), manifests_per_merge);
    EXPECT_EQ(plan_merge(table, manifests).at(0), 3U);
}

}  // namespace
}  // namespace moldau::iceberg
