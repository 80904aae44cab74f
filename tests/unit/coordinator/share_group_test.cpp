// The members of share groups, their assignor, and the operations on their state partitions.

#include "consumer_world.h"
#include "machines/group/share/simple_assignor.h"

namespace moldau::coordinator {
namespace {

class ShareGroups : public testing::Test {
 protected:
    ShareGroups() { world_.image = image_of({{"jobs", 2}}, 1); }
    void TearDown() override { world_.machine->check_invariants(); }

    ShareHeartbeat send(const std::string& member, std::int32_t epoch) {
        protocol::ShareGroupHeartbeatRequest request{Text(world_.group), Text(member), epoch};
        if (epoch == 0) request.subscribed_topic_names = std::vector{Text("jobs")};
        return world_.call<ShareHeartbeat>(request, 1);
    }
    /// Joins or stays. Returns the initialization that the heartbeat asks for.
    ShareWork beat(const std::string& member) {
        const ShareHeartbeat result = send(member, epochs_[member]);
        EXPECT_EQ(result.response.error_code, ErrorCode::none);
        epochs_[member] = result.response.member_epoch;
        if (result.response.assignment) {
            partitions_[member] = 0;
            for (const auto& topic : result.response.assignment->topic_partitions)
                partitions_[member] += topic.partitions.size();
        }
        return result.initialization;
    }
    ErrorCode finish(const ShareWork& work) {
        return world_.call<ShareWork>(FinishShareWork{world_.group, work.epoch, work.topics}).error;
    }
    void join_and_initialize(const std::string& member) {
        EXPECT_EQ(finish(beat(member)), ErrorCode::none);
        beat(member);
    }
    DescribedShareGroup describe() { return world_.call<DescribedShareGroup>(DescribeShareGroup{world_.group}); }
    ShareWork begin_deletion() { return world_.call<ShareWork>(BeginShareDeletion{world_.group, std::nullopt}); }

    GroupWorld world_;
    std::map<std::string, std::int32_t> epochs_;
    std::map<std::string, std::size_t> partitions_;
};

TEST_F(ShareGroups, PartitionsAreAssignedOnlyOnceInitialized) {
    const ShareWork work = beat("a");
    EXPECT_EQ(work.topics.at(id_of("jobs")).partitions.size(), 2U);
    EXPECT_TRUE(beat("a").topics.empty());
    EXPECT_EQ(partitions_["a"], 0U);
    finish(work);
    beat("a");
    EXPECT_EQ(partitions_["a"], 2U);
}

TEST_F(ShareGroups, InterruptedInitializationIsRepeatedWithAHigherEpoch) {
    const ShareWork first = beat("a");
    world_.restart();
    const ShareWork second = beat("a");
    EXPECT_GT(second.epoch, first.epoch);
    EXPECT_TRUE(second.grown_topics.empty());
    world_.advance(15'000);
    const ShareWork third = beat("a");
    EXPECT_GT(third.epoch, second.epoch);
    EXPECT_EQ(finish(first), ErrorCode::coordinator_not_available);
    EXPECT_EQ(finish(second), ErrorCode::coordinator_not_available);
    EXPECT_EQ(finish(third), ErrorCode::none);
}

TEST_F(ShareGroups, NewPartitionsOfAKnownTopicBeginAtZero) {
    join_and_initialize("a");
    world_.image = image_of({{"jobs", 3}}, 2);
    const ShareWork work = beat("a");
    EXPECT_EQ(work.topics.at(id_of("jobs")).partitions, std::set{PartitionIndex(2)});
    EXPECT_TRUE(work.grown_topics.contains(id_of("jobs")));
}

TEST_F(ShareGroups, LoadedGroupIsTheSameAndRemovesSilentMembers) {
    join_and_initialize("a");
    world_.advance(1'000);
    beat("b");
    const DescribedShareGroup before = describe();
    world_.restart();
    EXPECT_EQ(describe(), before);
    world_.advance(30'000);
    beat("b");
    world_.advance(30'000);
    beat("b");
    EXPECT_EQ(partitions_["b"], 2U);
    EXPECT_EQ(send("a", epochs_["a"]).response.error_code, ErrorCode::unknown_member_id);
}

TEST_F(ShareGroups, WrongEpochsAndFullGroupsAreRejected) {
    world_.options.share.max_size = 1;
    world_.restart();
    EXPECT_EQ(send("a", 3).response.error_code, ErrorCode::group_id_not_found);
    join_and_initialize("a");
    EXPECT_EQ(send("a", epochs_["a"] + 1).response.error_code, ErrorCode::fenced_member_epoch);
    EXPECT_EQ(send("a", -2).response.error_code, ErrorCode::invalid_request);
    EXPECT_EQ(send("b", 0).response.error_code, ErrorCode::group_max_size_reached);
}

TEST_F(ShareGroups, OtherKindsCannotUseTheId) {
    beat("a");
    EXPECT_EQ(world_.joined(world_.ask_to_join({}))->error_code, ErrorCode::inconsistent_group_protocol);
    EXPECT_EQ(world_.commit("jobs", 0, 5, {.version = 9}), ErrorCode::group_id_not_found);
    world_.group = "classic";
    world_.commit("jobs", 0, 5);
    EXPECT_EQ(send("a", 0).response.error_code, ErrorCode::group_id_not_found);
}

TEST_F(ShareGroups, FailedResetLeavesThePartitionsInitialized) {
    join_and_initialize("a");
    const BeginShareReset reset{world_.group, {{id_of("jobs"), {"jobs", {PartitionIndex(0)}}}}};
    EXPECT_EQ(world_.call<ShareWork>(reset).error, ErrorCode::non_empty_group);
    send("a", -1);
    EXPECT_GT(world_.call<ShareWork>(reset).epoch, epochs_["a"]);
    world_.restart();
    EXPECT_TRUE(beat("b").topics.empty());
}

TEST_F(ShareGroups, DeletionIsResumedAndBlocksInitialization) {
    join_and_initialize("a");
    send("a", -1);
    EXPECT_EQ(begin_deletion().topics.size(), 1U);
    world_.restart();
    EXPECT_TRUE(beat("b").topics.empty());
    send("b", -1);
    EXPECT_EQ(begin_deletion().error, ErrorCode::coordinator_load_in_progress);
    world_.advance(15'000);
    const ShareWork work = begin_deletion();
    EXPECT_EQ(work.topics.at(id_of("jobs")).partitions.size(), 2U);
    world_.call<ShareWork>(FinishShareWork{world_.group, work.epoch, {}, {id_of("jobs")}});
    EXPECT_EQ(world_.call<DeletedGroup>(DeleteGroup{world_.group}).error_code, ErrorCode::none);
    world_.restart();
    EXPECT_EQ(describe().error_code, ErrorCode::group_id_not_found);
}

TEST_F(ShareGroups, DeletedTopicIsForgotten) {
    join_and_initialize("a");
    world_.call<Forgotten>(ForgetTopics{{{"jobs", id_of("jobs")}}});
    EXPECT_TRUE(world_.call<ShareWork>(ListShareTopics{world_.group}).topics.empty());
}

SharedPartitions partitions_of_jobs(int count) {
    SharedPartitions partitions;
    for (int i = 0; i < count; ++i) partitions.emplace(id_of("jobs"), PartitionIndex(i));
    return partitions;
}

TEST(SimpleAssignor, GrowingGroupIsBalancedAndSticky) {
    const std::vector<std::string> ids{"e", "b", "h", "a", "g", "c", "f", "d", "i"};
    for (int count = 1; count <= 12; ++count) {
        const SharedPartitions partitions = partitions_of_jobs(count);
        ShareSubscribers members;
        ShareAssignments current;
        for (const std::string& id : ids) {
            members[id] = {id_of("jobs")};
            current = assign_simple(members, partitions, current);
            const std::size_t sharing = (members.size() + partitions.size() - 1) / partitions.size();
            for (const auto& partition : partitions)
                EXPECT_EQ(
                    std::ranges::count_if(current, [&](const auto& each) { return each.second.contains(partition); }),
                    static_cast<std::ptrdiff_t>(sharing));
            const std::size_t quota = partitions.size() * sharing / members.size();
            for (const auto& [member, assigned] : current)
                EXPECT_TRUE(assigned.size() == quota || assigned.size() == quota + 1) << count << " " << member;
            EXPECT_EQ(assign_simple(members, partitions, current), current);
        }
    }
}

TEST(SimpleAssignor, MembersGetOnlyTheirTopics) {
    SharedPartitions partitions = partitions_of_jobs(2);
    partitions.emplace(id_of("mail"), PartitionIndex(0));
    const auto assigned = assign_simple({{"a", {id_of("jobs")}}, {"b", {id_of("mail")}}, {"c", {}}}, partitions, {});
    EXPECT_EQ(assigned.at("a"), partitions_of_jobs(2));
    EXPECT_EQ(assigned.at("b").size(), 1U);
    EXPECT_TRUE(assigned.at("c").empty());
}

}  // namespace
}  // namespace moldau::coordinator
