// Commands for several topics, and those about offsets and sizes, over brokers that a test scripts.

#include <sstream>

#include <gtest/gtest.h>

#include <moldau/client/offsets.h>
#include <moldau/client/topic_partition.h>
#include <moldau/protocol/messages/create_partitions.h>
#include <moldau/protocol/messages/delete_records.h>
#include <moldau/protocol/messages/delete_topics.h>
#include <moldau/protocol/messages/describe_configs.h>
#include <moldau/protocol/messages/describe_log_dirs.h>
#include <moldau/protocol/messages/list_offsets.h>

#include "commands_fixture.h"

namespace moldau::cli {
namespace {

using protocol::ErrorCode;

/// Two brokers; the logs of logs-app, logs-web and orders begin at 10 and end at 50.
struct TopicCommandsTest : CommandsTest {
    TopicCommandsTest() {
        cluster.set_metadata(2, {{"logs-app", {1}}, {"logs-web", {2}}, {"orders", {1, 2, 1}}});
        using protocol::ListOffsetsRequest;
        cluster.answer<ListOffsetsRequest>([this](const ListOffsetsRequest& request, const Asked&) {
            protocol::ListOffsetsResponse response;
            for (const auto& asked : request.topics) {
                auto& topic = response.topics.emplace_back();
                topic.name = asked.name;
                for (const auto& partition : asked.partitions) {
                    auto& answered = topic.partitions.emplace_back();
                    answered.partition_index = partition.partition_index;
                    answered.offset = offset_at(partition.timestamp);
                }
            }
            return response;
        });
        using protocol::DeleteRecordsRequest;
        cluster.answer<DeleteRecordsRequest>([this](const DeleteRecordsRequest& request, const Asked&) {
            protocol::DeleteRecordsResponse response;
            for (const auto& asked : request.topics) {
                auto& topic = response.topics.emplace_back();
                topic.name = asked.name;
                for (const auto& partition : asked.partitions) {
                    const TopicPartition name{asked.name.str(), partition.partition_index.value()};
                    const auto error = errors.find(name);
                    topic.partitions.emplace_back() = {partition.partition_index, partition.offset,
                                                       error == errors.end() ? ErrorCode::none : error->second};
                    if (error == errors.end()) new_starts[name] = partition.offset;
                }
            }
            std::erase_if(errors, [](const auto& error) { return protocol::is_retriable(error.second); });
            return response;
        });
    }

    Offset offset_at(Timestamp time) {
        if (time == latest_offset) return Offset(50);
        if (time == earliest_offset) return Offset(10);
        asked_time = time;
        return at_time;
    }

    std::string output_of(Command command, OutputFormat format = OutputFormat::table) {
        terminal.output.clear();
        terminal.error.clear();
        EXPECT_EQ(execute(std::move(command), format), ExitCode::ok) << terminal.error;
        return terminal.output;
    }

    Timestamp asked_time = no_timestamp;
    Offset at_time = no_offset;
    PartitionOffsets new_starts;                 // that records were deleted up to
    std::map<TopicPartition, ErrorCode> errors;  // of deletions; those that may pass come once
};

TEST_F(TopicCommandsTest, ListsWhatPatternsAndNamesStandFor) {
    const std::string listed = output_of(TopicList{{"logs-.*"}, false});
    EXPECT_TRUE(listed.contains("logs-app") && listed.contains("logs-web")) << listed;
    EXPECT_FALSE(listed.contains("orders")) << listed;
    EXPECT_EQ(execute(TopicList{{"orders", "nowhere"}, false}), ExitCode::not_found);
    EXPECT_TRUE(told("topic 'nowhere': it does not exist")) << terminal.error;
    EXPECT_EQ(execute(TopicList{{"x.*"}, false}), ExitCode::not_found);
    EXPECT_TRUE(told("no topic matches 'x.*'; 'moldau topic list' lists the topics")) << terminal.error;
}

TEST_F(TopicCommandsTest, DescribesOnlyTheTopicsOfAPattern) {
    using protocol::DescribeConfigsRequest;
    cluster.answer<DescribeConfigsRequest>(
        [](const DescribeConfigsRequest&, const Asked&) { return protocol::DescribeConfigsResponse(); });
    const std::string described = output_of(TopicDescribe{{"logs-(app|db)"}, false});
    EXPECT_TRUE(described.contains("logs-app")) << described;
    EXPECT_FALSE(described.contains("logs-web") || described.contains("orders")) << described;
}

/// Partition 0 of each topic is whole, 1 lacks a replica, 2 has no leader.
struct PartitionStatesTest : CommandsTest {
    PartitionStatesTest() {
        cluster.answer<protocol::MetadataRequest>([](const protocol::MetadataRequest&, const Asked&) {
            protocol::MetadataResponse response;
            for (const int id : {1, 2}) response.brokers.emplace_back().node_id = NodeId(id);
            for (const char* name : {"logs", "orders"}) {
                auto& topic = response.topics.emplace_back();
                topic.name = protocol::Text(std::string(name));
                for (const int index : {0, 1, 2}) {
                    auto& partition = topic.partitions.emplace_back();
                    partition.partition_index = PartitionIndex(index);
                    partition.leader_id = index == 2 ? no_node : NodeId(1);
                    partition.replica_nodes = {NodeId(1), NodeId(2)};
                    partition.isr_nodes = {NodeId(1)};
                    if (index == 0) partition.isr_nodes.push_back(NodeId(2));
                }
            }
            return response;
        });
        cluster.answer<protocol::DescribeConfigsRequest>(
            [](const protocol::DescribeConfigsRequest& request, const Asked&) {
                protocol::DescribeConfigsResponse response;
                for (const auto& resource : request.resources) {
                    auto& result = response.results.emplace_back();
                    result.resource_name = resource.resource_name;
                    auto& config = result.configs.emplace_back();
                    config.name = "min.insync.replicas";
                    config.value = resource.resource_name == "orders" ? protocol::Text("2") : protocol::Text("1");
                }
                return response;
            });
    }

    /// The partitions that are listed, as "topic-index".
    std::string listed(const ReplicationFilters& only) {
        terminal.output.clear();
        EXPECT_EQ(execute(TopicDescribe{.names = {}, .only = only}), ExitCode::ok) << terminal.error;
        std::istringstream lines(terminal.output);
        std::string all;
        std::string line;
        std::getline(lines, line);  // titles
        for (std::string topic, index; lines >> topic >> index && std::getline(lines, line);)
            all += fmt::format("{}{}-{}", all.empty() ? "" : " ", topic, index);
        return all;
    }
};

TEST_F(PartitionStatesTest, FiltersListWhatKafkaTopicsLists) {
    EXPECT_EQ(listed({.under_replicated = true}), "logs-1 logs-2 orders-1 orders-2");
    EXPECT_EQ(listed({.unavailable = true}), "logs-2 orders-2");
    EXPECT_EQ(listed({.under_min_isr = true}), "logs-2 orders-1 orders-2");
    EXPECT_EQ(listed({.at_min_isr = true}), "logs-1 logs-2 orders-0");
    EXPECT_EQ(listed({.unavailable = true, .at_min_isr = true}), "logs-1 logs-2 orders-0 orders-2");
}

TEST_F(PartitionStatesTest, AreMarkedWithoutFilter) {
    EXPECT_EQ(execute(TopicDescribe{.names = {"orders"}}), ExitCode::ok) << terminal.error;
    EXPECT_TRUE(terminal.output.contains("        0       1     -1  1,2       1,2      -        ok\n"))
        << terminal.output;
    EXPECT_TRUE(terminal.output.contains("under-min-isr\n") && terminal.output.contains("offline\n"));
}

TEST_F(PartitionStatesTest, AreShownWhileNobodyKnowsReassignments) {
    cluster.answer_raw<protocol::ListPartitionReassignmentsRequest>(
        [](const Asked&) -> Result<Bytes> { return fail(Errc::timed_out, "there is no active controller"); });
    EXPECT_EQ(listed({.unavailable = true}), "logs-2 orders-2");
}

TEST_F(PartitionStatesTest, NothingIsPrintedIfNoPartitionMatches) {
    cluster.set_metadata(1, {{"t", {1}}});
    terminal.output.clear();
    EXPECT_EQ(execute(TopicDescribe{.names = {}, .only = {.under_replicated = true}}), ExitCode::ok);
    EXPECT_EQ(terminal.output, "");
}

TEST_F(TopicCommandsTest, DeletesEachTopicOnce) {
    using protocol::DeleteTopicsRequest;
    cluster.answer<DeleteTopicsRequest>([](const DeleteTopicsRequest& request, const Asked&) {
        protocol::DeleteTopicsResponse response;
        for (const auto& topic : request.topics) response.responses.emplace_back().name = topic.name->owned();
        return response;
    });
    EXPECT_EQ(output_of(TopicDelete{.names = {"logs-web", "logs-.*"}}),
              "Deleted topic logs-web.\nDeleted topic logs-app.\n");
    EXPECT_EQ(execute(TopicDelete{.names = {"x.*"}}), ExitCode::not_found);
    EXPECT_EQ(output_of(TopicDelete{.names = {"x.*"}, .if_exists = true}), "");
}

TEST_F(TopicCommandsTest, AltersSeveralTopics) {
    using protocol::CreatePartitionsRequest;
    cluster.answer<CreatePartitionsRequest>([](const CreatePartitionsRequest& request, const Asked&) {
        protocol::CreatePartitionsResponse response;
        auto& result = response.results.emplace_back();
        result.name = request.topics.front().name;
        if (result.name == "logs-app") result.error_code = ErrorCode::invalid_partitions;
        return response;
    });
    TopicAlter asked;
    asked.names = {"logs-.*"};
    asked.partitions = 4;
    EXPECT_EQ(execute(asked, OutputFormat::json), ExitCode::failed);
    EXPECT_EQ(terminal.output, R"([{"name":"logs-web","altered":true}])"
                               "\n");
    EXPECT_TRUE(told("topic 'logs-app': ")) << terminal.error;
    asked.names = {"orders"};
    EXPECT_EQ(output_of(asked, OutputFormat::json), R"({"name":"orders","altered":true})"
                                                    "\n");
}

TopicOffsets offsets_of(std::vector<PartitionFilter> filters, std::vector<std::int32_t> partitions = {}) {
    TopicOffsets asked;
    asked.filters = std::move(filters);
    asked.partitions = std::move(partitions);
    return asked;
}

TopicSizes sizes_of(std::vector<PartitionFilter> filters, std::vector<std::int32_t> brokers = {}) {
    return {std::move(filters), std::move(brokers), false};
}

TEST_F(TopicCommandsTest, OffsetsOfAPatternWithoutMatchAreNotFound) {
    EXPECT_EQ(execute(offsets_of({{"x.*", {}}})), ExitCode::not_found);
    EXPECT_TRUE(told("no topic matches 'x.*'; 'moldau topic list' lists the topics")) << terminal.error;
}

TEST_F(TopicCommandsTest, ShowsWherePartitionsBeginAndEnd) {
    EXPECT_EQ(output_of(offsets_of({{"orders", {{1, 3}}}, {"logs-web", {}}})),
              "TOPIC     PARTITION  LOG START  LOG END\n"
              "logs-web          0         10       50\n"
              "orders            1         10       50\n"
              "orders            2         10       50\n");
    EXPECT_EQ(output_of(offsets_of({}, {2}), OutputFormat::json),
              R"([{"topic":"orders","partition":2,"log_start_offset":10,"log_end_offset":50}])"
              "\n");
    EXPECT_EQ(execute(offsets_of({{"orders", {{7, 8}}}})), ExitCode::not_found);
    EXPECT_TRUE(told("topic 'orders' has no partition 7; it has 3: 0 to 2")) << terminal.error;
    EXPECT_EQ(execute(offsets_of({{"nowhere", {}}})), ExitCode::not_found);
}

TEST_F(TopicCommandsTest, ShowsTheOffsetsOfATime) {
    TopicOffsets asked = offsets_of({{"orders", {{0, 1}}}});
    asked.at = Moment{1'797'595'200'000, false};
    EXPECT_EQ(output_of(asked), "TOPIC   PARTITION  OFFSET\norders          0       -\n");
    EXPECT_EQ(terminal.error, "moldau: the time is read as 2026-12-18T12:00:00Z\n");
    EXPECT_EQ(asked_time, Timestamp(1'797'595'200'000));
    at_time = Offset(33);
    EXPECT_EQ(output_of(asked, OutputFormat::json), R"([{"topic":"orders","partition":0,"offset":33}])"
                                                    "\n");
    asked.at = KnownOffset::max_timestamp;
    output_of(asked);
    EXPECT_EQ(asked_time, Timestamp(-3));
    EXPECT_EQ(terminal.error, "");
}

TEST_F(TopicCommandsTest, ShowsOffsetsOfPartitionsThatHaveALeader) {
    cluster.set_metadata(2, {{"orders", {1, no_node.value()}}});
    EXPECT_EQ(execute(TopicOffsets{}), ExitCode::failed);
    EXPECT_EQ(terminal.error,
              "moldau: partition 1 of topic 'orders' has no leader\n"
              "moldau: a part of the command failed; see the messages above\n");
    EXPECT_TRUE(terminal.output.contains("orders          0         10       50\n")) << terminal.output;
}

TEST_F(TopicCommandsTest, ShowsSizesByPartitionAndTopic) {
    using protocol::DescribeLogDirsRequest;
    cluster.answer<DescribeLogDirsRequest>([](const DescribeLogDirsRequest&, const Asked& asked) {
        protocol::DescribeLogDirsResponse response;
        auto& directory = response.results.emplace_back();
        directory.log_dir = protocol::Text("/data");
        for (const char* name : {"orders", "logs-app"}) {
            auto& topic = directory.topics.emplace_back();
            topic.name = protocol::Text(std::string(name));
            auto& partition = topic.partitions.emplace_back();
            partition.partition_size = asked.endpoint.port == 9001 ? 1000 : 24;
        }
        return response;
    });
    EXPECT_EQ(output_of(sizes_of({{"orders", {}}})),
              "TOPIC   PARTITION  BROKER    SIZE  DIRECTORY\n"
              "orders          0       1  1000 B  /data\n"
              "orders          0       2    24 B  /data\n"
              "\n"
              "TOPIC   PARTITIONS     SIZE\n"
              "orders           1  1.0 KiB\n");
    EXPECT_EQ(output_of(sizes_of({{"orders", {}}}, {2}), OutputFormat::json),
              R"([{"topic":"orders","bytes":24,"partitions":[{"partition":0,"replicas":[)"
              R"({"broker":2,"bytes":24,"directory":"/data","offset_lag":0,"future":false}]}]}])"
              "\n");
    EXPECT_EQ(execute(sizes_of({}, {7})), ExitCode::not_found);
    EXPECT_TRUE(told("broker 7 is not among the cluster's brokers")) << terminal.error;
}

TopicTrim trim(std::vector<PartitionFilter> filters, TrimTarget target, bool execute) {
    return TopicTrim{std::move(filters), std::move(target), execute};
}

using Trim = TrimTarget::Kind;

TEST_F(TopicCommandsTest, TrimsOnlyWhenItIsToldTo) {
    const std::string table =
        "TOPIC   PARTITION  LOG START  NEW START  LOG END  RECORDS\n"
        "orders          0         10         30       50       20\n"
        "orders          1         10         30       50       20\n"
        "orders          2         10         30       50       20\n\n";
    EXPECT_EQ(output_of(trim({{"orders", {}}}, {Trim::offset, 30, {}, {}}, false)),
              table + "Would delete up to 60 records; add --execute to do it.\n");
    EXPECT_TRUE(new_starts.empty());
    EXPECT_EQ(output_of(trim({{"orders", {}}}, {Trim::offset, 30, {}, {}}, true)),
              table + "Deleted up to 60 records.\n");
    EXPECT_EQ(new_starts, (PartitionOffsets{
                              {{"orders", 0}, Offset(30)}, {{"orders", 1}, Offset(30)}, {{"orders", 2}, Offset(30)}}));
}

TEST_F(TopicCommandsTest, TrimsToTheEndAndWithinTheLog) {
    const std::vector<PartitionFilter> first{{"orders", {{0, 1}}}};
    output_of(trim(first, {Trim::end, 0, {}, {}}, true));
    EXPECT_EQ(new_starts, (PartitionOffsets{{{"orders", 0}, Offset(50)}}));
    new_starts.clear();
    output_of(trim(first, {Trim::offset, 50, {}, {}}, true));
    EXPECT_EQ(new_starts, (PartitionOffsets{{{"orders", 0}, Offset(50)}}));
    new_starts.clear();
    const std::string nothing = output_of(trim(first, {Trim::offset, 5, {}, {}}, true), OutputFormat::json);
    EXPECT_EQ(nothing, R"({"executed":true,"partitions":[{"topic":"orders","partition":0,"log_start_offset":10,)"
                       R"("new_start_offset":10,"log_end_offset":50,"records":0}]})"
                       "\n");
    EXPECT_TRUE(new_starts.empty());
}

TEST_F(TopicCommandsTest, TrimRefusesOffsetsBeyondTheEnd) {
    ASSERT_TRUE(disk.create_directories("/etc"));
    ASSERT_TRUE(runtime::write_atomically(disk, "/etc/plan", bytes_of("orders,0,51\norders,1,20\n")));
    for (const bool execute_it : {false, true}) {
        terminal.error.clear();
        EXPECT_EQ(execute(trim({}, {Trim::file, 0, {}, "/etc/plan"}, execute_it)), ExitCode::failed);
        EXPECT_EQ(terminal.error,
                  "moldau: partition 0 of topic 'orders': offset 51 is beyond its end, 50 (OFFSET_OUT_OF_RANGE)\n"
                  "moldau: a part of the command failed; see the messages above\n");
        EXPECT_FALSE(terminal.output.contains("orders          0")) << terminal.output;
        EXPECT_TRUE(terminal.output.contains("orders          1         10         20 ")) << terminal.output;
    }
    EXPECT_EQ(new_starts, (PartitionOffsets{{{"orders", 1}, Offset(20)}}));
    new_starts.clear();
    EXPECT_EQ(execute(trim({{"orders", {}}}, {Trim::offset, 100'000, {}, {}}, true)), ExitCode::failed);
    EXPECT_TRUE(new_starts.empty());
}

TEST_F(TopicCommandsTest, TrimsByTime) {
    const std::vector<PartitionFilter> first{{"orders", {{0, 1}}}};
    const TrimTarget target{Trim::time, 0, {5000, false}, {}};
    output_of(trim(first, target, true));
    EXPECT_EQ(new_starts, (PartitionOffsets{{{"orders", 0}, Offset(50)}})) << "all records are older";
    at_time = Offset(12);
    output_of(trim(first, target, true));
    EXPECT_EQ(new_starts, (PartitionOffsets{{{"orders", 0}, Offset(12)}}));
    EXPECT_EQ(asked_time, Timestamp(5000));
    constexpr std::int64_t year_3000_ms = 32'503'680'000'000;
    EXPECT_EQ(execute(trim(first, {Trim::time, 0, {year_3000_ms, false}, {}}, true)), ExitCode::failed);
}

TEST_F(TopicCommandsTest, TrimsToTheOffsetsOfAFile) {
    ASSERT_TRUE(disk.create_directories("/etc"));
    ASSERT_TRUE(runtime::write_atomically(disk, "/etc/plan", bytes_of("orders;1;20\r\nlogs-app;0;30\r\n")));
    output_of(trim({}, {Trim::file, 0, {}, "/etc/plan"}, true));
    EXPECT_EQ(new_starts, (PartitionOffsets{{{"orders", 1}, Offset(20)}, {{"logs-app", 0}, Offset(30)}}));
    new_starts.clear();
    ASSERT_TRUE(runtime::write_atomically(disk, "/etc/plan",
                                          bytes_of(R"({"partitions":[{"topic":"orders","partition":1,"offset":20},)"
                                                   R"({"topic":"orders","partition":2,"offset":-1}],"version":1})")));
    output_of(trim({}, {Trim::file, 0, {}, "/etc/plan"}, true));
    EXPECT_EQ(new_starts, (PartitionOffsets{{{"orders", 1}, Offset(20)}, {{"orders", 2}, Offset(50)}}));
    ASSERT_TRUE(runtime::write_atomically(disk, "/etc/plan", bytes_of("orders,7,20\n")));
    EXPECT_EQ(execute(trim({}, {Trim::file, 0, {}, "/etc/plan"}, true)), ExitCode::not_found);
}

TEST_F(TopicCommandsTest, TrimsAgainWhereThatMayHelpAndNamesWhatFails) {
    errors = {{{"orders", 0}, ErrorCode::not_leader_or_follower}, {{"orders", 1}, ErrorCode::policy_violation}};
    EXPECT_EQ(execute(trim({{"orders", {}}}, {Trim::offset, 30, {}, {}}, true)), ExitCode::failed);
    EXPECT_EQ(new_starts, (PartitionOffsets{{{"orders", 0}, Offset(30)}, {{"orders", 2}, Offset(30)}}));
    EXPECT_TRUE(told("moldau: partition 1 of topic 'orders': ")) << terminal.error;
    EXPECT_TRUE(terminal.output.ends_with("Deleted up to 40 records.\n")) << terminal.output;
}

}  // namespace
}  // namespace moldau::cli
