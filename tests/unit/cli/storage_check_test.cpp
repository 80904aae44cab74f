// `storage check`: what it finds in a directory, and the commands that it names.

#include <gtest/gtest.h>

#include <moldau/raft/format.h>
#include <moldau/raft/snapshot.h>

#include "fake_environment.h"
#include "storage/format_levels.h"

namespace moldau::cli {
namespace {

constexpr const char* cluster_id = "MkU3OEVBNTcwNTJENDM2Qg";

class StorageCheckTest : public testing::Test {
 protected:
    struct Checked {
        ExitCode code;
        std::string output;
    };
    Checked check(const std::string& more = "") {
        FakeTerminal& terminal = environment.terminal();
        terminal.output.clear();
        const ExitCode code = environment.execute(config + more, {"storage", "check", "/etc/c"});
        return {code, terminal.output + terminal.error};
    }
    void format(const std::string& more = "") {
        ASSERT_EQ(environment.execute(config + more, {"storage", "format", "-s", "-t", cluster_id, "-c", "/etc/c"}),
                  ExitCode::ok)
            << environment.terminal().error;
    }
    /// As kafka-storage does where it is not told otherwise.
    void format_with_features_of_kafka() {
        runtime::Disk& disk = environment.disk();
        const raft::FormatOptions options{
            .cluster_id = cluster_id,
            .node_id = NodeId(1),
            .directory_id = Uuid::from_halves(1, 2),
            .voters = raft::VoterSet(
                {{.key = {NodeId(1), Uuid::from_halves(1, 2)}, .endpoints = {{"CONTROLLER", "localhost", 9093}}}}),
            .bootstrap_records = bootstrap_records_of(
                {.metadata_version = 30, .metadata_version_name = "", .features = {{"transaction.version", 99}}}),
            .now = Timestamp(1)};
        ASSERT_TRUE(disk.create_directories("/data"));
        for (const raft::FileToWrite& file : raft::format_plan(options))
            ASSERT_TRUE(runtime::write_below(disk, "/data", file.path, file.content));
    }

    /// Apache Kafka 4.4 writes the features to the first snapshot.
    void move_features_to_first_snapshot() {
        runtime::Disk& disk = environment.disk();
        const auto features = runtime::read_whole(disk, "/data/bootstrap.checkpoint");
        ASSERT_TRUE(features);
        ASSERT_TRUE(runtime::write_below(
            disk, "/data", "__cluster_metadata-0/" + raft::snapshot_file_name(raft::bootstrap_snapshot_id), *features));
        ASSERT_TRUE(disk.remove("/data/bootstrap.checkpoint"));
    }

    std::string config =
        "process.roles=broker,controller\nnode.id=1\nlisteners=PLAINTEXT://:9094,CONTROLLER://:9093\n"
        "controller.listener.names=CONTROLLER\nlog.dirs=/data\n";
    FakeEnvironment environment;
};

TEST_F(StorageCheckTest, NamesTheCommandThatFormats) {
    const Checked checked = check();
    EXPECT_EQ(checked.code, ExitCode::failed);
    EXPECT_TRUE(
        checked.output.contains("     moldau storage format --config /etc/c --cluster-id "
                                "$(moldau storage random-uuid) --standalone\n"))
        << checked.output;
    EXPECT_FALSE(*environment.disk().exists("/data"));
}

TEST_F(StorageCheckTest, SaysWhatAFormattedDirectoryHolds) {
    format();
    const Checked checked = check();
    EXPECT_EQ(checked.code, ExitCode::ok) << checked.output;
    EXPECT_TRUE(checked.output.contains(std::string("cluster id     ") + cluster_id + "\nnode id        1\n"));
    EXPECT_TRUE(checked.output.ends_with("This version can start on this data: moldau broker --config /etc/c\n"))
        << checked.output;
}

TEST_F(StorageCheckTest, NamesEverySettingThatKeepsTheBrokerFromStarting) {
    format();
    const Checked checked = check("authorizer.class.name=Some\nalter.config.policy.class.name=Other\nnode.id=2\n");
    EXPECT_EQ(checked.code, ExitCode::failed);
    EXPECT_TRUE(checked.output.contains("2. authorizer.class.name=Some: ")) << checked.output;
    EXPECT_TRUE(checked.output.contains("1. alter.config.policy.class.name=Other: ")) << checked.output;
    EXPECT_TRUE(checked.output.contains("3. the directory belongs to node 1, but node.id is 2")) << checked.output;
}

TEST_F(StorageCheckTest, ADirectoryOfZooKeeperIsNeitherOpenedNorFormatted) {
    ASSERT_TRUE(
        runtime::write_below(environment.disk(), "/data", "meta.properties", bytes_of("version=0\nbroker.id=1\n")));
    EXPECT_TRUE(check().output.contains("1. /data: the directory is of a cluster with ZooKeeper"));
    EXPECT_EQ(environment.execute(config, {"storage", "format", "-s", "-t", cluster_id, "-c", "/etc/c"}),
              ExitCode::failed);
}

TEST_F(StorageCheckTest, ADirectoryWithoutDataIsFormattedAgainForFeaturesThatDoNotWork) {
    format_with_features_of_kafka();
    const Checked refused = check();
    EXPECT_EQ(refused.code, ExitCode::failed);
    EXPECT_TRUE(
        refused.output.contains(std::string("     rm /data/meta.properties\n     moldau storage format --config "
                                            "/etc/c --cluster-id ") +
                                cluster_id + " --standalone\n"))
        << refused.output;
    ASSERT_TRUE(environment.disk().remove("/data/meta.properties"));
    format();
    EXPECT_EQ(check().code, ExitCode::ok);
}

TEST_F(StorageCheckTest, NodeOfAClusterIsFormattedLikeTheOthers) {
    const Checked checked = check("controller.quorum.bootstrap.servers=a:9093,b:9093\n");
    EXPECT_TRUE(checked.output.contains("All nodes get the same cluster id and controllers")) << checked.output;
    EXPECT_TRUE(checked.output.contains("--cluster-id $CLUSTER_ID --initial-controllers $CONTROLLERS\n"))
        << checked.output;
}

TEST_F(StorageCheckTest, ControllersAreNamed) {
    const char* const controllers = "1@node1:9093:5CfiQGdNTkS8So5R1NmyiQ,2@node2:9093:MvDxzVmcRsaTz33bUuRU6A";
    ASSERT_EQ(environment.execute(config, {"storage", "format", "-I", controllers, "-t", cluster_id, "-c", "/etc/c"}),
              ExitCode::ok);
    const Checked checked = check();
    EXPECT_EQ(checked.code, ExitCode::ok) << checked.output;
    EXPECT_TRUE(checked.output.contains("controllers    1, 2\n")) << checked.output;
}

TEST_F(StorageCheckTest, DirectoryThatTheQuorumDoesNotKnowIsReported) {
    format();
    runtime::Disk& disk = environment.disk();
    const Bytes content = *runtime::read_whole(disk, "/data/meta.properties");
    const std::string lost(text_of(content));
    const std::size_t at = lost.find("directory.id=") + 13;
    const std::string other = lost.substr(0, at) + "MvDxzVmcRsaTz33bUuRU6A" + lost.substr(at + 22);
    ASSERT_TRUE(runtime::write_atomically(disk, "/data/meta.properties", bytes_of(other)));
    const Checked checked = check();
    EXPECT_EQ(checked.code, ExitCode::failed);
    EXPECT_TRUE(checked.output.contains("but meta.properties has MvDxzVmcRsaTz33bUuRU6A")) << checked.output;
}

TEST_F(StorageCheckTest, ControllerWithoutAnyOtherIsReported) {
    ASSERT_EQ(environment.execute(config, {"storage", "format", "-N", "-t", cluster_id, "-c", "/etc/c"}), ExitCode::ok);
    EXPECT_TRUE(check().output.contains("the directory names no controllers"));
    EXPECT_EQ(check("controller.quorum.bootstrap.servers=a:9093,b:9093\n").code, ExitCode::ok);
}

TEST_F(StorageCheckTest, FeaturesInTheFirstSnapshotAreChecked) {
    format_with_features_of_kafka();
    move_features_to_first_snapshot();
    const Checked refused = check();
    EXPECT_EQ(refused.code, ExitCode::failed) << refused.output;
    EXPECT_TRUE(refused.output.contains("transaction.version")) << refused.output;
}

}  // namespace
}  // namespace moldau::cli
