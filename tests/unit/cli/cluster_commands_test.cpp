// `cluster describe`, `health`, `quorum` and the commands that change a cluster, over brokers that a test scripts.

#include <gtest/gtest.h>

#include <moldau/protocol/messages/add_raft_voter.h>
#include <moldau/protocol/messages/describe_cluster.h>
#include <moldau/protocol/messages/describe_configs.h>
#include <moldau/protocol/messages/describe_log_dirs.h>
#include <moldau/protocol/messages/describe_producers.h>
#include <moldau/protocol/messages/describe_quorum.h>
#include <moldau/protocol/messages/list_transactions.h>
#include <moldau/protocol/messages/remove_raft_voter.h>
#include <moldau/protocol/messages/unregister_broker.h>
#include <moldau/protocol/messages/unregister_controller.h>

#include "commands_fixture.h"

namespace moldau::cli {
namespace {

using protocol::ErrorCode;
using protocol::Text;

const DirectoryId voter_directory = *DirectoryId::parse("5CfiQGdNTkS8So5R1NmyiQ");

/// Nodes 1 to 3 are brokers, 2 and 3 also controllers, 9 is a controller alone. Node 2 leads the quorum.
struct ClusterCommandsTest : CommandsTest {
    ClusterCommandsTest() {
        cluster.set_metadata(3, {{"t", {1, 2}}});
        cluster.answer<protocol::DescribeClusterRequest>(
            [this](const protocol::DescribeClusterRequest& request, const Asked&) {
                EXPECT_TRUE(request.include_fenced_brokers);
                protocol::DescribeClusterResponse response;
                response.cluster_id = Text("a-cluster");
                for (int id = 1; id <= 3; ++id) {
                    auto& broker = response.brokers.emplace_back();
                    broker.broker_id = NodeId(id);
                    broker.host = Text("broker");
                    broker.port = 9000 + id;
                    broker.is_fenced = id == fenced;
                }
                return response;
            });
        cluster.answer<protocol::DescribeQuorumRequest>([this](const protocol::DescribeQuorumRequest&, const Asked&) {
            protocol::DescribeQuorumResponse response;
            response.error_code = quorum_error;
            if (quorum_error != ErrorCode::none) return response;
            auto& partition = response.topics.emplace_back().partitions.emplace_back();
            partition.leader_id = NodeId(2);
            partition.leader_epoch = LeaderEpoch(7);
            for (const int id : {2, 3, 9}) partition.current_voters.push_back(replica(id));
            partition.observers.push_back(replica(1));
            if (unregistered > 0) partition.observers.push_back(replica(unregistered));
            auto& node = response.nodes.emplace_back();
            node.node_id = NodeId(9);
            node.listeners.push_back({.name = Text("CONTROLLER"), .host = Text("alone"), .port = 9093});
            if (observer_is_controller) {
                auto& observer = response.nodes.emplace_back();
                observer.node_id = NodeId(1);
                observer.listeners.push_back({.name = Text("CONTROLLER"), .host = Text("broker"), .port = 9093});
            }
            return response;
        });
        cluster.answer<protocol::DescribeConfigsRequest>(
            [](const protocol::DescribeConfigsRequest&, const Asked&) { return protocol::DescribeConfigsResponse(); });
        cluster.answer<protocol::DescribeLogDirsRequest>(
            [this](const protocol::DescribeLogDirsRequest& request, const Asked& asked) {
                EXPECT_TRUE(request.topics && (request.topics->empty() || request.topics->front().partitions.empty()));
                protocol::DescribeLogDirsResponse response;
                auto& directory = response.results.emplace_back();
                directory.log_dir = Text("/data");
                directory.total_bytes = std::int64_t{1} << 40;
                directory.usable_bytes = asked.endpoint.port == 9003 ? free_bytes : std::int64_t{1} << 39;
                return response;
            });
        cluster.answer<protocol::DescribeProducersRequest>(
            [this](const protocol::DescribeProducersRequest& request, const Asked&) {
                protocol::DescribeProducersResponse response;
                auto& topic = response.topics.emplace_back();
                topic.name = Text("t");
                for (const PartitionIndex index : request.topics.at(0).partition_indexes) {
                    auto& partition = topic.partitions.emplace_back();
                    partition.partition_index = index;
                    auto& producer = partition.active_producers.emplace_back();
                    producer.last_timestamp = shard.clock().wall_time() - 60'000;
                    producer.current_txn_start_offset = transaction_start;
                }
                return response;
            });
    }

    protocol::DescribeQuorumResponse::ReplicaState replica(int id) const {
        constexpr std::int64_t now = 1'000'000;
        const bool is_silent = id == silent;
        return {.replica_id = NodeId(id),
                .replica_directory_id = voter_directory,
                .log_end_offset = Offset(is_silent ? 40 : 100),
                .last_fetch_timestamp = Timestamp(is_silent ? now - 42'000 : now),
                .last_caught_up_timestamp = Timestamp(is_silent ? now - 43'000 : now)};
    }

    std::string output_of(Command command, OutputFormat format = OutputFormat::table, ExitCode code = ExitCode::ok) {
        terminal.output.clear();
        terminal.error.clear();
        EXPECT_EQ(execute(std::move(command), format), code) << terminal.error << terminal.output;
        return terminal.output;
    }
    bool shows(std::string_view text) const { return terminal.output.contains(text); }

    Offset transaction_start = no_offset;
    int fenced = 0;
    int silent = 0;
    int unregistered = 0;  ///< a broker that the quorum remembers
    bool observer_is_controller = false;
    ErrorCode quorum_error = ErrorCode::none;
    std::int64_t free_bytes = std::int64_t{1} << 39;
};

TEST_F(ClusterCommandsTest, DescribeShowsRolesAndTheActiveController) {
    fenced = 3;
    silent = 9;
    EXPECT_EQ(output_of(ClusterDescribe{}),
              "Cluster: a-cluster\n"
              "Active controller: 2\n\n"
              "NODE  ADDRESS      RACK  STATE   ROLES              CONTROLLER ADDRESS  QUORUM         LAG\n"
              "   1  broker:9001  -     active  broker             -                   observer         0\n"
              "   2  broker:9002  -     active  broker,controller  -                   leader           0\n"
              "   3  broker:9003  -     fenced  broker,controller  -                   voter            0\n"
              "   9  -            -     silent  controller         alone:9093          voter, silent   60\n");
}

TEST_F(ClusterCommandsTest, DescribeShowsTheRoleOfAControllerThatIsNoVoter) {
    observer_is_controller = true;
    output_of(ClusterDescribe{});
    EXPECT_TRUE(shows("\n   1  broker:9001  -     active  broker,controller  broker:9093         observer    0\n"))
        << terminal.output;
}

TEST_F(ClusterCommandsTest, DescribeTakesNoUnregisteredBrokerForAController) {
    const std::string before = output_of(ClusterDescribe{});
    unregistered = 4;
    EXPECT_EQ(output_of(ClusterDescribe{}),
              before + "   4  -            -     active  -                  -                   observer    0\n");
    silent = 4;
    EXPECT_EQ(output_of(ClusterDescribe{}), before);
}

TEST_F(ClusterCommandsTest, DescribeShowsBrokersWithoutActiveController) {
    quorum_error = ErrorCode::request_timed_out;
    output_of(ClusterDescribe{});
    EXPECT_TRUE(shows("Active controller: unknown\n") && shows("broker:9003"));
    EXPECT_TRUE(told("the controllers are not shown"));
    output_of(ClusterDescribe{}, OutputFormat::json);
    EXPECT_TRUE(shows(R"({"cluster_id":"a-cluster","brokers":[{"id":1,"host":"broker","port":9001,"rack":null,)"));
    EXPECT_TRUE(shows(R"("quorum":null})"));
}

TEST_F(ClusterCommandsTest, QuorumShowsWhenEachReplicaFetched) {
    silent = 3;
    const std::string quorum = output_of(ClusterQuorum{});
    EXPECT_TRUE(quorum.starts_with("Leader: 2   epoch: 7   high watermark: 0\n\nNODE  ROLE      LOG END  LAG"))
        << quorum;
    EXPECT_TRUE(quorum.contains("42.0 s ago\n")) << quorum;
    output_of(ClusterQuorum{}, OutputFormat::json);
    EXPECT_TRUE(shows(R"({"node":3,"role":"voter","log_end_offset":40,"lag":60,)")) << terminal.output;
    EXPECT_TRUE(shows(R"("last_fetch_age_ms":42000)")) << terminal.output;
}

TEST_F(ClusterCommandsTest, HealthyClusterHasNoProblems) {
    EXPECT_EQ(output_of(ClusterHealth{}),
              "Cluster:     a-cluster\nBrokers:     3 of 3 active\nController:  2\nPartitions:  2\n\n"
              "No problems found.\n");
    EXPECT_EQ(output_of(ClusterHealth{}, OutputFormat::json),
              "{\"cluster_id\":\"a-cluster\",\"healthy\":true,\"problems\":[],\"notices\":[]}\n");
}

TEST_F(ClusterCommandsTest, HealthFailsWithWhatIsWrong) {
    fenced = 1;
    silent = 9;
    output_of(ClusterHealth{}, OutputFormat::table, ExitCode::failed);
    EXPECT_TRUE(shows("1. 2 of 3 controllers are left: the active controller has no contact with controller 9.\n"));
    EXPECT_TRUE(shows("2. Fenced: broker 1."));
    EXPECT_TRUE(shows(" [broker-fenced]\n") && shows("docs/operating/runbook.md")) << terminal.output;
    output_of(ClusterHealth{}, OutputFormat::json, ExitCode::failed);
    EXPECT_TRUE(shows(R"("healthy":false,"problems":[{"kind":"controller-silent",)")) << terminal.output;
    quorum_error = ErrorCode::request_timed_out;
    output_of(ClusterHealth{}, OutputFormat::table, ExitCode::failed);
    EXPECT_TRUE(shows("Brokers:     3 registered\nController:  none\n") && shows("1. There is no active controller"))
        << terminal.output;
}

TEST_F(ClusterCommandsTest, HealthAsksForVotersWhereKraftVersionAllowsThem) {
    observer_is_controller = true;
    output_of(ClusterHealth{});
    cluster.answer<protocol::ApiVersionsRequest>([](const protocol::ApiVersionsRequest&, const Asked&) {
        protocol::ApiVersionsResponse response;
        for (const protocol::ApiInfo& api : protocol::all_apis())
            response.api_keys.emplace_back() = {api.key, api.min_version, api.stable_version};
        auto& feature = response.finalized_features.emplace_back();
        feature.name = Text("kraft.version");
        feature.max_version_level = 1;
        return response;
    });
    output_of(ClusterHealth{}, OutputFormat::table, ExitCode::failed);
    EXPECT_TRUE(shows(
        "1. Running, but not a voter: controller 1. The controller quorum stops if it loses 2 of its 3 voters.\n"))
        << terminal.output;
}

TEST_F(ClusterCommandsTest, HealthNotesAnAlmostFullDiskAndSucceeds) {
    free_bytes = 1 << 30;
    output_of(ClusterHealth{});
    EXPECT_TRUE(shows("Note: The disk of broker 3 is more than 90 % full: 1024 MiB are free in /data."))
        << terminal.output;
}

TEST_F(ClusterCommandsTest, HealthWithoutTheRightClaimsNoOutage) {
    quorum_error = ErrorCode::cluster_authorization_failed;
    output_of(ClusterHealth{}, OutputFormat::table, ExitCode::failed);
    EXPECT_TRUE(shows("Controller:  unknown\n") && shows("1. Could not check the controllers")) << terminal.output;
    EXPECT_FALSE(shows("no active controller"));
}

TEST_F(ClusterCommandsTest, HealthNamesAFullDiskBeforeTheMissingController) {
    quorum_error = ErrorCode::request_timed_out;
    free_bytes = 4096;
    output_of(ClusterHealth{}, OutputFormat::table, ExitCode::failed);
    EXPECT_TRUE(shows("1. The disk of broker 3 is full: 4096 bytes are free in /data.") && shows("moldau topic trim") &&
                shows("2. There is no active controller"))
        << terminal.output;
}

TEST_F(ClusterCommandsTest, HealthNamesDeadAdvertisedAddresses) {
    cluster.refuse(9002);
    cluster.swallow(9003);
    output_of(ClusterHealth{}, OutputFormat::table, ExitCode::failed);
    EXPECT_TRUE(
        shows("1. Broker 2 cannot be reached at its advertised address broker:9002: nobody listens at 9002.\n") &&
        shows("2. Broker 3 cannot be reached"))
        << terminal.output;
}

TEST_F(ClusterCommandsTest, HealthReportsOnlyTransactionsThatStayOpen) {
    bool ends_meanwhile = false;
    cluster.answer<protocol::ListTransactionsRequest>([&](const protocol::ListTransactionsRequest&, const Asked&) {
        if (ends_meanwhile) transaction_start = no_offset;
        return protocol::ListTransactionsResponse();
    });
    transaction_start = Offset(17);
    output_of(ClusterHealth{}, OutputFormat::table, ExitCode::failed);
    EXPECT_TRUE(shows("'moldau txn abort t --partition 0 --start-offset 17'")) << terminal.output;
    ends_meanwhile = true;
    output_of(ClusterHealth{});
}

TEST_F(ClusterCommandsTest, HealthReportsACheckThatFails) {
    cluster.remove(protocol::DescribeProducersRequest::api_key);
    output_of(ClusterHealth{}, OutputFormat::table, ExitCode::failed);
    EXPECT_TRUE(shows("1. Could not check the transactions")) << terminal.output;
}

TEST_F(ClusterCommandsTest, HealthReportsAMoveOnlyIfNothingIsCopied) {
    cluster.answer<protocol::MetadataRequest>([](const protocol::MetadataRequest&, const Asked&) {
        protocol::MetadataResponse response;
        for (int id = 1; id <= 3; ++id) {
            auto& broker = response.brokers.emplace_back();
            broker.node_id = NodeId(id);
            broker.port = 9000 + id;
        }
        auto& topic = response.topics.emplace_back();
        topic.name = Text("t");
        auto& partition = topic.partitions.emplace_back();
        partition.leader_id = NodeId(1);
        partition.replica_nodes = {NodeId(1), NodeId(2)};
        partition.isr_nodes = {NodeId(1)};
        return response;
    });
    cluster.answer<protocol::ListPartitionReassignmentsRequest>([](const auto&, const Asked&) {
        protocol::ListPartitionReassignmentsResponse response;
        auto& topic = response.topics.emplace_back();
        topic.name = Text("t");
        topic.partitions.push_back({.replicas = {NodeId(1), NodeId(2)}, .adding_replicas = {NodeId(2)}});
        return response;
    });
    bool copies = true;
    cluster.answer<protocol::DescribeLogDirsRequest>([&](const auto&, const Asked&) {
        protocol::DescribeLogDirsResponse response;
        auto& topic = response.results.emplace_back().topics.emplace_back();
        topic.name = Text("t");
        topic.partitions.emplace_back().partition_size =
            copies ? shard.now().time_since_epoch() / std::chrono::seconds(10) : 0;
        return response;
    });
    output_of(ClusterHealth{});
    copies = false;
    output_of(ClusterHealth{}, OutputFormat::table, ExitCode::failed);
    EXPECT_TRUE(shows("1. 1 partition has a move to broker 2, which copies nothing.")) << terminal.output;
}

TEST_F(ClusterCommandsTest, HealthWaitsUntilProblemsEndOrTimeIsUp) {
    const ClusterHealth waiting{.wait = std::chrono::seconds(20)};
    fenced = 1;
    output_of(waiting, OutputFormat::table, ExitCode::failed);
    EXPECT_TRUE(shows("1. Fenced: broker 1.") && told("waiting: Fenced"));
    cluster.refuse(1);  // the bootstrap broker
    runtime::spawn(shard, [](ClusterCommandsTest& test) -> runtime::Task<void> {
        co_await runtime::sleep_until(test.shard, test.shard.now() + std::chrono::seconds(5));
        test.cluster.accept();
        co_await runtime::sleep_until(test.shard, test.shard.now() + std::chrono::seconds(5));
        test.fenced = 0;
    }(*this));
    output_of(waiting);
    EXPECT_TRUE(shows("No problems found.") && told("waiting: nobody listens"));
}

TEST_F(ClusterCommandsTest, AddControllerNamesItsDirectoryAndListeners) {
    ErrorCode answer = ErrorCode::none;
    cluster.answer<protocol::AddRaftVoterRequest>(
        [&answer](const protocol::AddRaftVoterRequest& request, const Asked&) {
            EXPECT_EQ(request.cluster_id->view(), "a-cluster");
            EXPECT_EQ(request.voter_id, NodeId(4));
            EXPECT_EQ(request.voter_directory_id, voter_directory);
            EXPECT_EQ(request.listeners.size(), 1U);
            EXPECT_EQ(request.listeners.front().host.view(), "node4");
            protocol::AddRaftVoterResponse response;
            response.error_code = answer;
            return response;
        });
    AddController asked{.config = "",
                        .dry_run = true,
                        .controller = {.cluster_id = "a-cluster",
                                       .node = NodeId(4),
                                       .directory_id = voter_directory,
                                       .listeners = {{"CONTROLLER", "node4", 9093}}}};
    output_of(asked);
    EXPECT_TRUE(cluster.asked_of(protocol::AddRaftVoterRequest::api_key).empty());
    asked.dry_run = false;
    EXPECT_EQ(output_of(asked), "Added controller 4 with directory 5CfiQGdNTkS8So5R1NmyiQ to the voters.\n");
    answer = ErrorCode::duplicate_voter;
    output_of(asked, OutputFormat::table, ExitCode::exists);
    EXPECT_TRUE(told("moldau: controller 4: "));
}

TEST_F(ClusterCommandsTest, RemoveControllerFindsItsDirectory) {
    std::vector<DirectoryId> removed;
    cluster.answer<protocol::RemoveRaftVoterRequest>(
        [&removed](const protocol::RemoveRaftVoterRequest& request, const Asked&) {
            EXPECT_EQ(request.voter_id, NodeId(3));
            EXPECT_FALSE(request.cluster_id);
            removed.push_back(request.voter_directory_id);
            return protocol::RemoveRaftVoterResponse();
        });
    const DirectoryId other = *DirectoryId::parse("MvDxzVmcRsaTz33bUuRU6A");
    output_of(RemoveController{.node = NodeId(3), .directory_id = std::nullopt});
    output_of(RemoveController{.node = NodeId(3), .directory_id = other});
    EXPECT_EQ(removed, (std::vector{voter_directory, other}));
    output_of(RemoveController{.node = NodeId(1), .directory_id = std::nullopt}, OutputFormat::table,
              ExitCode::not_found);
    EXPECT_TRUE(told("node 1 is not a voter"));
}

TEST_F(ClusterCommandsTest, RemovedControllerIsUnregistered) {
    ErrorCode removal = ErrorCode::voter_not_found;
    ErrorCode unregistration = ErrorCode::none;
    cluster.answer<protocol::RemoveRaftVoterRequest>([&](const protocol::RemoveRaftVoterRequest&, const Asked&) {
        protocol::RemoveRaftVoterResponse response;
        response.error_code = removal;
        return response;
    });
    cluster.answer<protocol::UnregisterControllerRequest>(
        [&](const protocol::UnregisterControllerRequest& request, const Asked&) {
            EXPECT_EQ(request.controller_id, NodeId(3));
            protocol::UnregisterControllerResponse response;
            response.error_code = unregistration;
            return response;
        });
    const auto count = [&] { return cluster.asked_of(protocol::UnregisterControllerRequest::api_key).size(); };
    const RemoveController asked{.node = NodeId(3), .directory_id = std::nullopt};
    output_of(asked, OutputFormat::table, ExitCode::not_found);
    EXPECT_EQ(count(), 0U);
    removal = ErrorCode::none;
    output_of(asked);
    EXPECT_EQ(count(), 1U);
    EXPECT_FALSE(told("still registered"));
    unregistration = ErrorCode::unsupported_version;
    output_of(asked);
    EXPECT_TRUE(told("still registered"));
}

TEST_F(ClusterCommandsTest, UnregisterTellsOfARefusal) {
    cluster.answer<protocol::UnregisterBrokerRequest>(
        [](const protocol::UnregisterBrokerRequest& request, const Asked&) {
            protocol::UnregisterBrokerResponse response;
            if (request.broker_id != NodeId(3)) response.error_code = ErrorCode::broker_id_not_registered;
            return response;
        });
    output_of(UnregisterBroker{NodeId(3)}, OutputFormat::table, ExitCode::failed);
    EXPECT_TRUE(told("moldau: broker 3 is running; stop it first\n"));
    fenced = 3;
    EXPECT_EQ(output_of(UnregisterBroker{NodeId(3)}), "Unregistered broker 3.\n");
    EXPECT_FALSE(told("still have a replica"));
    output_of(UnregisterBroker{NodeId(4)}, OutputFormat::table, ExitCode::not_found);
}

TEST_F(ClusterCommandsTest, UnregisterCountsReplicasThatAreLeftBehind) {
    cluster.answer<protocol::UnregisterBrokerRequest>(
        [](const protocol::UnregisterBrokerRequest&, const Asked&) { return protocol::UnregisterBrokerResponse(); });
    cluster.answer<protocol::MetadataRequest>([](const protocol::MetadataRequest&, const Asked&) {
        protocol::MetadataResponse response;
        auto& topic = response.topics.emplace_back();
        topic.name = Text("t");
        topic.partitions.emplace_back().replica_nodes = {NodeId(1), NodeId(3)};
        return response;
    });
    fenced = 3;
    output_of(UnregisterBroker{NodeId(3)});
    EXPECT_TRUE(told("partitions that still have a replica on broker 3: 1;"));
}

}  // namespace
}  // namespace moldau::cli
