// The task assignor `sticky`: examples, and its promises for random groups.

#include <map>
#include <random>
#include <set>

#include <gtest/gtest.h>

#include "machines/group/streams/sticky_assignor.h"

namespace moldau::coordinator::streams {
namespace {

using TaskId = std::pair<std::string, PartitionIndex>;

/// The members are named by their index.
struct AssignedGroup {
    std::vector<SubtopologyTasks> subtopologies;
    std::vector<std::string> processes;  ///< of each member
    std::int32_t standbys = 0;
    std::vector<Tasks> tasks{};
    std::map<std::size_t, ByTask<Offset>> local_state{};

    void assign() {
        tasks.resize(processes.size());
        std::vector<Candidate> members;
        for (std::size_t i = 0; i < processes.size(); ++i)
            members.push_back({processes[i], &tasks[i], &local_state[i]});
        tasks = assign_sticky(subtopologies, members, standbys);
    }
    void remove(std::size_t member) {
        processes.erase(processes.begin() + static_cast<std::ptrdiff_t>(member));
        tasks.erase(tasks.begin() + static_cast<std::ptrdiff_t>(member));
    }
    std::set<TaskId> of(std::size_t member, Role wanted) const {
        std::set<TaskId> result;
        for (const auto& [id, partitions] : tasks[member][wanted])
            for (const auto& [partition, epoch] : partitions) result.emplace(id, partition);
        return result;
    }
};

void expect_valid(const AssignedGroup& group) {
    std::map<TaskId, std::size_t> owners;
    std::map<TaskId, std::multiset<std::string>> runners;
    std::set<std::size_t> active_counts;
    for (std::size_t member = 0; member < group.processes.size(); ++member) {
        active_counts.insert(group.of(member, Role::active).size());
        for (const TaskId& task : group.of(member, Role::active)) ++owners[task];
        for (const Role role : all_roles)
            for (const TaskId& task : group.of(member, role)) runners[task].insert(group.processes[member]);
    }
    EXPECT_LE(*active_counts.rbegin() - *active_counts.begin(), 1U);
    const std::size_t processes = std::set(group.processes.begin(), group.processes.end()).size();
    std::size_t total = 0;
    for (const SubtopologyTasks& subtopology : group.subtopologies) {
        const std::size_t copies = subtopology.is_stateful ? std::min<std::size_t>(1 + group.standbys, processes) : 1;
        for (std::int32_t partition = 0; partition < subtopology.count; ++partition, ++total) {
            const TaskId task{subtopology.id, PartitionIndex(partition)};
            EXPECT_EQ(owners[task], 1U);
            EXPECT_EQ(runners[task].size(), copies);
            EXPECT_EQ(std::set(runners[task].begin(), runners[task].end()).size(), copies);
        }
    }
    EXPECT_EQ(runners.size(), total);
}

TEST(StickyAssignor, NewMemberTakesOnlyItsShare) {
    AssignedGroup group{{{"0", 12, false}}, {"p", "q", "r"}};
    group.assign();
    const AssignedGroup before = group;
    group.processes.emplace_back("s");
    group.assign();
    for (std::size_t member = 0; member < 3; ++member) {
        EXPECT_EQ(group.of(member, Role::active).size(), 3U);
        EXPECT_TRUE(std::ranges::includes(before.of(member, Role::active), group.of(member, Role::active)));
    }
}

TEST(StickyAssignor, OrphanedTaskGoesToItsStandby) {
    AssignedGroup group{{{"0", 3, true}}, {"p", "q", "r"}, 1};
    group.assign();
    const TaskId orphan = *group.of(2, Role::active).begin();
    const std::size_t standby = group.of(0, Role::standby).contains(orphan) ? 0 : 1;
    group.remove(2);
    group.assign();
    EXPECT_TRUE(group.of(standby, Role::active).contains(orphan));
}

TEST(StickyAssignor, RestartedMemberGetsTheTasksOfItsLocalState) {
    AssignedGroup group{{{"0", 2, true}}, {"p", "q"}};
    group.local_state[0]["0"].emplace(PartitionIndex(1), Offset(9));
    group.local_state[0]["0"].emplace(PartitionIndex(77), Offset(9));
    group.assign();
    EXPECT_EQ(group.of(0, Role::active), (std::set{TaskId{"0", PartitionIndex(1)}}));
}

TEST(StickyAssignor, FewTasksAreSpreadOverProcesses) {
    AssignedGroup group{{{"0", 2, false}}, {"p", "p", "q", "q"}};
    group.assign();
    EXPECT_EQ(group.of(0, Role::active).size() + group.of(1, Role::active).size(), 1U);
}

TEST(StickyAssignor, RandomGroupsAreCompleteBalancedAndStable) {
    for (unsigned seed = 0; seed < 200; ++seed) {
        SCOPED_TRACE(seed);
        std::mt19937 random(seed);
        const auto below = [&](std::size_t bound) { return static_cast<std::int32_t>(random() % bound); };
        AssignedGroup group{{}, {"p0"}, below(3)};
        for (int id = below(4); id >= 0; --id) group.subtopologies.push_back({std::to_string(id), 1, below(2) == 0});
        for (int change = 0; change < 10; ++change) {
            group.subtopologies[below(group.subtopologies.size())].count = 1 + below(9);
            if (change > 0 && group.processes.size() > 1 && below(3) == 0) {
                group.remove(below(group.processes.size()));
            } else {
                group.processes.push_back("p" + std::to_string(below(4)));
            }
            group.assign();
            expect_valid(group);
            AssignedGroup again = group;
            again.assign();
            for (std::size_t member = 0; member < group.processes.size(); ++member)
                EXPECT_EQ(again.of(member, Role::active), group.of(member, Role::active));
        }
    }
}

}  // namespace
}  // namespace moldau::coordinator::streams
