// Streams groups through GroupMachine: members, tasks, timers, offsets and other kinds of groups.

#include "streams_world.h"

namespace moldau::coordinator {
namespace {

class StreamsGroups : public testing::Test {
 protected:
    const TaskNames all_tasks{"0_0", "0_1", "1_0", "1_1"};
    StreamsWorld world;
    StreamThread a{.id = "a"};
    StreamThread b{.id = "b"};
};

TEST_F(StreamsGroups, FirstMemberGetsAllTasks) {
    const StreamsResponse response = world.step(a);
    EXPECT_EQ(a.active, all_tasks);
    EXPECT_EQ(a.epoch, 2);
    EXPECT_TRUE(response.status->empty());
    EXPECT_EQ(world.streams_state(), "Stable");
    world.step(a);
    const std::size_t records = world.log.size();
    EXPECT_FALSE(world.step(a).active_tasks);
    EXPECT_EQ(world.log.size(), records);
}

TEST_F(StreamsGroups, TaskMovesOnlyAfterItsOwnerHasReportedTheRevocation) {
    world.stabilize({&a});
    EXPECT_EQ(world.step(b).heartbeat_interval_ms, waiting_heartbeat_interval_ms);
    world.step(a);
    EXPECT_EQ(a.active, (TaskNames{"0_0", "1_0"}));
    world.step(b);
    EXPECT_TRUE(b.active.empty());
    EXPECT_EQ(world.streams_state(), "Reconciling");
    world.step(a);
    EXPECT_EQ(world.step(b).heartbeat_interval_ms, 5'000);
    EXPECT_EQ(b.active, (TaskNames{"0_1", "1_1"}));
}

TEST_F(StreamsGroups, StandbyTakesOverFromSilentMember) {
    world.set_group_setting("streams.num.standby.replicas", "1");
    world.stabilize({&a, &b});
    EXPECT_EQ(a.standby, TaskNames{"1_1"});
    EXPECT_EQ(b.standby, TaskNames{"1_0"});
    world.advance(44'000);
    world.step(b);
    world.advance(1'000);
    world.stabilize({&b});
    EXPECT_EQ(b.active, all_tasks);
    EXPECT_TRUE(b.standby.empty());
    EXPECT_EQ(world.step(a).error_code, ErrorCode::unknown_member_id);
    EXPECT_EQ(std::ranges::count(world.events,
                                 "group g: member a at 10.0.0.1 is removed: no heartbeat for its session timeout"),
              1);
}

TEST_F(StreamsGroups, TaskThatChangesItsRoleNeverLeavesTheMember) {
    world.set_group_setting("streams.num.standby.replicas", "1");
    world.stabilize({&a});
    world.step(b);
    world.step(a);
    EXPECT_EQ(a.active, (TaskNames{"0_0", "1_0"}));
    EXPECT_EQ(a.standby, TaskNames{"1_1"});
    world.stabilize({&a, &b});
    world.quit(b);
    world.step(a);
    EXPECT_EQ(a.active, all_tasks);
    EXPECT_TRUE(a.standby.empty());
}

TEST_F(StreamsGroups, ChangedStandbySettingAppliesToRunningGroup) {
    world.stabilize({&a, &b});
    EXPECT_TRUE(a.standby.empty());
    world.set_group_setting("streams.num.standby.replicas", "9");
    world.stabilize({&a, &b});
    EXPECT_EQ(a.standby.size(), 1U);
}

TEST_F(StreamsGroups, MemberThatKeepsRevokedTasksIsRemoved) {
    world.stabilize({&a});
    world.step(b);
    const StreamsRequest stubborn = world.heartbeat_of(a);
    world.submit(stubborn);
    world.advance(StreamsWorld::rebalance_timeout_ms - 1);
    EXPECT_EQ(world.error_of(stubborn), ErrorCode::none);
    world.advance(1);
    EXPECT_EQ(world.error_of(stubborn), ErrorCode::unknown_member_id);
    world.step(b);
    EXPECT_EQ(b.active, all_tasks);
}

TEST_F(StreamsGroups, LostResponseIsRepeated) {
    world.set_group_setting("streams.num.standby.replicas", "1");
    world.stabilize({&a, &b});
    world.quit(b);
    world.submit(world.heartbeat_of(a));
    a.reports_tasks = true;
    EXPECT_EQ(world.step(a).error_code, ErrorCode::none);
    EXPECT_EQ(a.active, all_tasks);
}

TEST_F(StreamsGroups, WrongEpochIsFenced) {
    world.stabilize({&a, &b});
    for (const int distance : {-2, 1}) {
        StreamsRequest request = world.heartbeat_of(a);
        request.member_epoch += distance;
        EXPECT_EQ(world.error_of(request), ErrorCode::fenced_member_epoch) << distance;
    }
}

TEST_F(StreamsGroups, FirstAssignmentWaitsForMoreMembers) {
    StreamsWorld patient{GroupOptions()};
    EXPECT_EQ(statuses_of(patient.step(a)), std::set{StreamsStatus::assignment_delayed});
    patient.advance(2'999);
    patient.step(b);
    EXPECT_EQ(patient.streams_state(), "Assigning");
    patient.advance(1);
    EXPECT_TRUE(statuses_of(patient.step(a)).empty());
    patient.step(b);
    EXPECT_EQ(a.active.size(), 2U);
    EXPECT_EQ(b.active.size(), 2U);
}

TEST_F(StreamsGroups, GroupIsNotReadyUntilItsTopicsExist) {
    world.set_topics({});
    EXPECT_EQ(statuses_of(world.step(a)), std::set{StreamsStatus::missing_source_topics});
    EXPECT_EQ(world.streams_state(), "NotReady");
    for (const char* name : {"notready", "not_ready"}) {
        const std::vector<Text> states{Text(std::string(name))};
        EXPECT_EQ(world.call<ListedGroups>(ListGroups::matching(states, {})).size(), 1U);
    }
    world.set_topics({{"lines", 2}});
    const StreamsHeartbeatAnswer answer = world.submit(world.heartbeat_of(a));
    StreamsWorld::receive(a, answer.response);
    EXPECT_EQ(statuses_of(answer.response), std::set{StreamsStatus::missing_internal_topics});
    EXPECT_EQ(answer.missing_topics.size(), 2U);
    EXPECT_TRUE(a.active.empty());
    world.set_partitions(2);
    world.stabilize({&a});
    EXPECT_EQ(a.active, all_tasks);
}

TEST_F(StreamsGroups, TasksOfVanishedPartitionsAreRevoked) {
    world.step(a);
    world.set_partitions(1);
    world.stabilize({&a});
    EXPECT_EQ(a.active, (TaskNames{"0_0", "1_0"}));
}

TEST_F(StreamsGroups, InvalidHeartbeatWritesNothing) {
    world.stabilize({&a});
    const std::size_t records = world.log.size();
    const auto error_after = [&](const auto& change) {
        StreamsRequest request = world.heartbeat_of(b);
        change(request);
        return world.error_of(request);
    };
    const ErrorCode invalid = ErrorCode::invalid_request;
    EXPECT_EQ(error_after([](StreamsRequest& r) { r.member_id = " "; }), invalid);
    EXPECT_EQ(error_after([](StreamsRequest& r) { r.topology.reset(); }), invalid);
    EXPECT_EQ(error_after([](StreamsRequest& r) { r.warmup_tasks.reset(); }), invalid);
    EXPECT_EQ(error_after([](StreamsRequest& r) { r.active_tasks = task_ids({"0_0"}); }), invalid);
    EXPECT_EQ(error_after([](StreamsRequest& r) { r.topology->subtopologies[0].source_topic_regex = {"l.*"}; }),
              invalid);
    EXPECT_EQ(error_after([](StreamsRequest& r) { r.topology->subtopologies.pop_back(); }), invalid);
    EXPECT_EQ(error_after([](StreamsRequest& r) { r.topology->epoch = -1; }), ErrorCode::streams_invalid_topology);
    a.active.insert("0_2");
    a.reports_tasks = true;
    EXPECT_EQ(world.step(a).error_code, invalid);
    EXPECT_EQ(world.log.size(), records);
}

TEST_F(StreamsGroups, OlderTopologyIsReportedAsStale) {
    world.topology.epoch = 1;
    world.step(a);
    world.topology.epoch = 0;
    world.topology.subtopologies.pop_back();
    EXPECT_EQ(statuses_of(world.step(b)), std::set{StreamsStatus::stale_topology});
}

TEST_F(StreamsGroups, FullGroupRejectsOnlyNewMembers) {
    GroupOptions options = StreamsWorld::prompt();
    options.streams.max_size = 1;
    StreamsWorld small(options);
    small.step(a);
    EXPECT_EQ(small.step(b).error_code, ErrorCode::group_max_size_reached);
    a.lose_tasks();
    EXPECT_EQ(small.step(a).error_code, ErrorCode::none);
}

TEST_F(StreamsGroups, ShutdownRequestLastsUntilTheGroupIsEmpty) {
    world.stabilize({&a, &b});
    StreamsRequest fatal = world.heartbeat_of(a);
    fatal.member_epoch = -1;
    fatal.shutdown_application = true;
    world.submit(fatal);
    EXPECT_EQ(statuses_of(world.step(b)), std::set{StreamsStatus::shutdown_application});
    world.quit(b);
    EXPECT_TRUE(statuses_of(world.step(b)).empty());
}

TEST_F(StreamsGroups, StaticMemberReturnsWithoutRebalance) {
    a.instance = "one";
    world.stabilize({&a, &b});
    const TaskNames tasks = a.active;
    StreamThread again{.id = "c", .process = "a", .instance = "one"};
    EXPECT_EQ(world.step(again).error_code, ErrorCode::unreleased_instance_id);
    EXPECT_EQ(world.quit(a, -2), ErrorCode::none);
    world.step(again);
    EXPECT_EQ(again.active, tasks);
    EXPECT_EQ(again.epoch, b.epoch);
    EXPECT_EQ(world.streams_state(), "Stable");
    a.epoch = b.epoch;
    EXPECT_EQ(world.step(a).error_code, ErrorCode::fenced_instance_id);
}

TEST_F(StreamsGroups, EndpointsAreSentWhenTheirPartitionsChange) {
    a.port = 1;
    b.port = 2;
    world.stabilize({&a, &b});
    EXPECT_FALSE(world.step(a).partitions_by_user_endpoint);
    a.endpoint_epoch = -1;
    const auto endpoints = world.step(a).partitions_by_user_endpoint.value();
    ASSERT_EQ(endpoints.size(), 2U);
    EXPECT_EQ(endpoints[0].user_endpoint.port, 2);
    ASSERT_EQ(endpoints[0].active_partitions.size(), 2U);
    EXPECT_EQ(endpoints[0].active_partitions[1].topic, "words");
    EXPECT_EQ(endpoints[0].active_partitions[1].partitions, std::vector{PartitionIndex(1)});
    world.quit(b);
    EXPECT_EQ(world.step(a).partitions_by_user_endpoint.value().size(), 1U);
}

TEST_F(StreamsGroups, EarlierEpochCommitsOnlyForTasksThatTheMemberKept) {
    world.stabilize({&a});
    const std::int32_t earlier = a.epoch;
    world.stabilize({&a, &b});
    EXPECT_EQ(world.commit_as(a, earlier, "words", 0), ErrorCode::none);
    EXPECT_EQ(world.commit_as(a, earlier, "words", 1), ErrorCode::stale_member_epoch);
    EXPECT_EQ(world.commit_as(b, earlier, "words", 1), ErrorCode::stale_member_epoch);
    EXPECT_EQ(world.commit_as(a, a.epoch + 1, "words", 0), ErrorCode::stale_member_epoch);
    EXPECT_EQ(world.commit("lines", 0, 1), ErrorCode::unknown_member_id);
}

TEST_F(StreamsGroups, NewCoordinatorContinuesWithoutRebalance) {
    world.set_group_setting("streams.num.standby.replicas", "1");
    world.stabilize({&a, &b});
    const DescribedStreamsGroup before = world.describe_streams();
    const std::size_t records = world.log.size();
    world.restart();
    world.stabilize({&a, &b});
    EXPECT_EQ(world.describe_streams(), before);
    EXPECT_EQ(world.log.size(), records);
    world.restart();
    world.advance(45'000);
    EXPECT_EQ(world.streams_state(), "Empty");
}

TEST_F(StreamsGroups, OnlyEmptyGroupsChangeTheirKindAndOffsetsStay) {
    world.commit("lines", 0, 5);
    world.step(a);
    EXPECT_EQ(world.joined(world.ask_to_join({}))->error_code, ErrorCode::inconsistent_group_protocol);
    EXPECT_EQ(world.heartbeat("a", a.epoch), ErrorCode::unknown_member_id);
    Consumer consumer{.id = "c"};
    EXPECT_EQ(world.beat(consumer).error_code, ErrorCode::group_id_not_found);
    world.quit(a);
    world.stable_group(1);
    EXPECT_EQ(world.step(a).error_code, ErrorCode::group_id_not_found);
    world.restart();
    EXPECT_EQ(world.state(), "Stable");
    EXPECT_EQ(world.committed("lines", 0), 5);
}

TEST_F(StreamsGroups, DeletionNeedsAnEmptyGroupAndLeavesNoRecord) {
    world.stabilize({&a});
    world.commit_as(a, a.epoch, "lines", 0);
    EXPECT_EQ(world.call<DeletedGroup>(DeleteGroup{"g"}).error_code, ErrorCode::non_empty_group);
    world.quit(a);
    EXPECT_EQ(world.call<DeletedGroup>(DeleteGroup{"g"}).error_code, ErrorCode::none);
    std::map<Bytes, bool> has_value;
    for (const Record& record : world.log) has_value[record.key] = record.value.has_value();
    for (const auto& [key, lives] : has_value) EXPECT_FALSE(lives);
    world.restart();
    EXPECT_TRUE(world.call<ListedGroups>(ListGroups{}).empty());
}

TEST_F(StreamsGroups, OffsetsExpireCountedFromTheLastMembersLeaving) {
    world.stabilize({&a});
    world.commit_as(a, a.epoch, "lines", 0);
    world.advance(world.options.offsets_retention_ms);
    EXPECT_EQ(world.committed("lines", 0), 7);
    world.advance(world.options.retention_check_interval_ms);
    EXPECT_EQ(world.committed("lines", 0), -1);
    EXPECT_EQ(world.describe_streams().error_code, ErrorCode::group_id_not_found);
}

}  // namespace
}  // namespace moldau::coordinator
