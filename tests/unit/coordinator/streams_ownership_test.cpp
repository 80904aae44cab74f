// Random histories of a streams group. Members join, leave, crash, stall and lose responses; partitions, settings and
// the coordinator change; writes fail and the log is compacted. Checked after each step, from the members' view:
//
// - a task is active on at most one member that the group still has, and runs at most once in a process;
// - a member that has lost a task cannot commit for it with the epoch in which it had it.
//
// Once the faults stop, the group must become stable with all tasks assigned.

#include <random>
#include <ranges>

#include "streams_world.h"

namespace moldau::coordinator {
namespace {

class StreamsHistory {
 public:
    explicit StreamsHistory(unsigned seed) : random_(seed), world_(draw_options()) {
        for (int i = 0; i < 5; ++i) {
            StreamThread& thread =
                threads_.emplace_back(StreamThread{.id = new_id(), .process = std::to_string(i / 2)});
            if (below(3) == 0) thread.instance = thread.id;
        }
    }

    void take_random_step() {
        StreamThread& thread = threads_[below(threads_.size())];
        const std::size_t action = below(100);
        if (action < 65) {
            beat(thread, true);
        } else if (action < 73) {
            beat(thread, false);
        } else if (action < 77) {
            world_.appends_fail = true;
            beat(thread, false);
            world_.advance(static_cast<std::int64_t>(below(2'000)));
            world_.appends_fail = false;
        } else if (action < 83) {
            if (below(3) != 0) world_.quit(thread, thread.instance && below(2) == 0 ? -2 : -1);
            thread.lose_tasks();
            thread.id = new_id();
        } else if (action < 85) {
            partitions_ = 1 + static_cast<int>(below(5));
            world_.set_partitions(partitions_);
        } else if (action < 87) {
            world_.set_group_setting("streams.num.standby.replicas", std::to_string(below(3)));
        } else if (action < 90) {
            compact_and_reload();
        } else {
            world_.advance(static_cast<std::int64_t>(below(below(4) == 0 ? 40'000 : 2'000)));
        }
    }

    void check_ownership() {
        std::set<std::string> members;
        for (const auto& member : world_.describe_streams().members) members.insert(member.member_id.str());
        std::map<std::string, const StreamThread*> owners;
        std::set<std::pair<std::string, std::string>> running;
        for (const StreamThread& thread : threads_) {
            if (!members.contains(thread.id)) continue;
            for (const std::string& task : thread.active)
                ASSERT_TRUE(owners.emplace(task, &thread).second) << task << " has two active owners";
            for (const TaskNames* tasks : {&thread.active, &thread.standby})
                for (const std::string& task : *tasks)
                    ASSERT_TRUE(running.emplace(thread.process, task).second) << task << " runs twice in a process";
        }
        for (const auto& [task, owner] : owners) check_former_owner(task, *owner);
    }

    void check_convergence() {
        for (int round = 0; round < 30; ++round) {
            world_.advance(2'000);
            for (StreamThread& thread : threads_) beat(thread, true);
        }
        check_ownership();
        EXPECT_EQ(world_.streams_state(), "Stable");
        std::size_t active = 0;
        for (const StreamThread& thread : threads_) active += thread.active.size();
        EXPECT_EQ(active, 2 * static_cast<std::size_t>(partitions_));
    }

    std::size_t fenced_commits() const { return fenced_commits_; }

 private:
    std::size_t below(std::size_t bound) { return random_() % bound; }
    std::string new_id() { return fmt::format("m{}", ++last_id_); }

    GroupOptions draw_options() {
        GroupOptions options = below(2) == 0 ? GroupOptions() : StreamsWorld::prompt();
        options.streams.standby_replicas = static_cast<std::int32_t>(below(3));
        return options;
    }

    void beat(StreamThread& thread, bool gets_response) {
        const auto* answer = world_.answer<StreamsHeartbeatAnswer>(world_.ask(world_.heartbeat_of(thread), 1));
        thread.reports_tasks = true;
        if (gets_response) StreamsWorld::receive(thread, answer->response);
    }

    /// Keeps the last record of each key, also tombstones.
    void compact_and_reload() {
        std::set<Bytes> seen;
        std::vector<Record> kept;
        for (const Record& record : std::views::reverse(world_.log))
            if (seen.insert(record.key).second) kept.push_back(record);
        world_.log.assign(kept.rbegin(), kept.rend());
        const auto members = world_.describe_streams().members;
        world_.restart();
        EXPECT_EQ(world_.describe_streams().members, members);
    }

    void check_former_owner(const std::string& task, const StreamThread& owner) {
        const auto [last, is_first] = last_owners_.try_emplace(task, owner);
        if (!is_first && last->second.id != owner.id) {
            const ErrorCode error = world_.commit_as(last->second, last->second.epoch,
                                                     task.starts_with('0') ? "lines" : "words", task.back() - '0');
            EXPECT_NE(error, ErrorCode::none) << last->second.id << " commits for " << task;
            ++fenced_commits_;
        }
        last->second = owner;
    }

    std::mt19937 random_;
    StreamsWorld world_;
    std::vector<StreamThread> threads_;
    std::map<std::string, StreamThread> last_owners_;  ///< by task, as they were when they last had it
    int partitions_ = 2;
    int last_id_ = 0;
    std::size_t fenced_commits_ = 0;
};

TEST(StreamsOwnership, TaskHasOneActiveOwnerInRandomHistories) {
    std::size_t fenced_commits = 0;
    for (unsigned seed = 0; seed < 60 && !HasFailure(); ++seed) {
        SCOPED_TRACE(seed);
        StreamsHistory history(seed);
        for (int step = 0; step < 300 && !HasFailure(); ++step) {
            history.take_random_step();
            history.check_ownership();
        }
        history.check_convergence();
        fenced_commits += history.fenced_commits();
    }
    EXPECT_GT(fenced_commits, 500U) << "too few tasks have moved";
}

}  // namespace
}  // namespace moldau::coordinator
