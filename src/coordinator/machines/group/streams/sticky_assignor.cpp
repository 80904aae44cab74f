#include "sticky_assignor.h"

#include <algorithm>
#include <map>
#include <optional>
#include <ranges>
#include <set>
#include <tuple>
#include <utility>

namespace moldau::coordinator::streams {
namespace {

/// Counts the tasks of members and processes, and finds the least loaded. Both are named by their index.
class Loads {
 public:
    explicit Loads(std::span<const Candidate> members) : counts_(members.size()) {
        std::map<std::string_view, std::size_t> indexes;
        for (std::size_t member = 0; member < members.size(); ++member) {
            const std::size_t process = indexes.try_emplace(members[member].process_id, indexes.size()).first->second;
            if (process == processes_.size()) processes_.emplace_back();
            processes_[process].members.emplace(0, member);
            process_of_.push_back(process);
        }
        for (std::size_t process = 0; process < processes_.size(); ++process) by_load_.insert(rank_of(process));
    }

    std::size_t process_count() const { return processes_.size(); }
    std::size_t process_of(std::size_t member) const { return process_of_[member]; }
    std::size_t tasks_of(std::size_t member) const { return counts_[member]; }

    void add_task(std::size_t member) {
        const std::size_t index = process_of_[member];
        Process& process = processes_[index];
        by_load_.erase(rank_of(index));
        process.members.erase({counts_[member], member});
        process.members.emplace(++counts_[member], member);
        ++process.tasks;
        by_load_.insert(rank_of(index));
    }

    /// Returns the member with the fewest tasks; among equal ones, that of the least loaded process.
    std::optional<std::size_t> least_loaded(std::span<const std::size_t> excluded_processes) const {
        for (const auto& [fewest, load, process] : by_load_)
            if (std::ranges::find(excluded_processes, process) == excluded_processes.end())
                return processes_[process].members.begin()->second;
        return std::nullopt;
    }

 private:
    struct Process {
        std::set<std::pair<std::size_t, std::size_t>> members;  ///< number of tasks, and member
        std::size_t tasks = 0;
    };
    /// Fewest tasks of a member, tasks per member, and the process.
    using Rank = std::tuple<std::size_t, double, std::size_t>;

    Rank rank_of(std::size_t index) const {
        const Process& process = processes_[index];
        return {process.members.begin()->first,
                static_cast<double>(process.tasks) / static_cast<double>(process.members.size()), index};
    }

    std::vector<std::size_t> counts_;
    std::vector<std::size_t> process_of_;
    std::vector<Process> processes_;
    std::set<Rank> by_load_;
};

class StickyAssignor {
 public:
    StickyAssignor(std::span<const SubtopologyTasks> subtopologies, std::span<const Candidate> members)
        : loads_(members), assigned_(members.size()) {
        for (const SubtopologyTasks& subtopology : subtopologies) {
            ranges_.emplace(subtopology.id, std::pair(tasks_.size(), subtopology.count));
            for (std::int32_t partition = 0; partition < subtopology.count; ++partition)
                tasks_.push_back({.subtopology = &subtopology, .partition = PartitionIndex(partition)});
        }
        for (std::size_t member = 0; member < members.size(); ++member) note_history(member, members[member]);
        for (Task& task : tasks_) by_partition_.push_back(&task);
        // A member that loses tasks loses some of each subtopology.
        std::ranges::sort(by_partition_, {}, [](const Task* task) { return std::pair(task->partition, task); });
    }

    void assign_active() {
        const std::size_t share = tasks_.size() / assigned_.size();
        std::size_t remainder = tasks_.size() % assigned_.size();
        const auto offer = [&](Task& task, std::optional<std::size_t> member) {
            if (!member || !task.processes.empty()) return;
            const std::size_t count = loads_.tasks_of(*member);
            if (count > share || (count == share && remainder == 0)) return;
            if (count == share) --remainder;
            give(task, *member, Role::active);
        };
        for (Task* task : by_partition_) offer(*task, task->former_owner);
        for (Task* task : by_partition_) offer(*task, least_loaded_of(task->former_standbys, *task));
        for (Task* task : by_partition_) offer(*task, least_loaded_of(task->state_holders, *task));
        for (Task& task : tasks_)
            if (task.processes.empty()) give(task, *loads_.least_loaded({}), Role::active);
    }

    void assign_standbys(std::size_t wanted_replicas) {
        const std::size_t replicas = std::min(wanted_replicas, loads_.process_count() - 1);
        const auto stateful =
            std::ranges::count_if(tasks_, [](const Task& task) { return task.subtopology->is_stateful; });
        const std::size_t total = tasks_.size() + replicas * static_cast<std::size_t>(stateful);
        const std::size_t quota = (total + assigned_.size() - 1) / assigned_.size();
        const auto lacks_standby = [&](const Task& task) {
            return task.subtopology->is_stateful && task.processes.size() <= replicas;
        };
        const auto offer = [&](Task& task, std::optional<std::size_t> member) {
            if (!member || !lacks_standby(task) || runs(task, *member) || loads_.tasks_of(*member) >= quota) return;
            give(task, *member, Role::standby);
        };
        for (Task* task : std::views::reverse(by_partition_)) {
            offer(*task, task->former_owner);
            for (const std::size_t member : task->former_standbys) offer(*task, member);
            for (const std::size_t member : task->state_holders) offer(*task, member);
        }
        for (Task& task : std::views::reverse(tasks_))
            while (lacks_standby(task)) give(task, *loads_.least_loaded(task.processes), Role::standby);
    }

    std::vector<Tasks> result() && { return std::move(assigned_); }

 private:
    struct Task {
        const SubtopologyTasks* subtopology = nullptr;
        PartitionIndex partition{0};
        std::optional<std::size_t> former_owner{};
        std::vector<std::size_t> former_standbys{};
        std::vector<std::size_t> state_holders{};
        std::vector<std::size_t> processes{};  ///< that run it in the new assignment; the first runs it as active
    };

    /// Returns null if the topology has no such task.
    Task* find(std::string_view subtopology, PartitionIndex partition) {
        const auto range = ranges_.find(subtopology);
        if (range == ranges_.end() || partition.value() < 0 || partition.value() >= range->second.second)
            return nullptr;
        return &tasks_[range->second.first + static_cast<std::size_t>(partition.value())];
    }

    void note_history(std::size_t member, const Candidate& candidate) {
        if (candidate.previous != nullptr) {
            candidate.previous->for_each([&](Role role, const std::string& id, PartitionIndex partition, std::int32_t) {
                Task* task = find(id, partition);
                if (task == nullptr) return;
                if (role == Role::active) {
                    task->former_owner = member;
                } else {
                    task->former_standbys.push_back(member);
                }
            });
        }
        if (candidate.local_state == nullptr) return;
        for (const auto& [id, offsets] : *candidate.local_state)
            for (const auto& [partition, offset] : offsets)
                if (Task* task = find(id, partition)) task->state_holders.push_back(member);
    }

    /// Returns whether the member's process runs the task.
    bool runs(const Task& task, std::size_t member) const {
        return std::ranges::find(task.processes, loads_.process_of(member)) != task.processes.end();
    }

    std::optional<std::size_t> least_loaded_of(const std::vector<std::size_t>& members, const Task& task) const {
        if (members.empty() || !task.processes.empty()) return std::nullopt;
        return std::ranges::min(members, {}, [&](std::size_t member) { return loads_.tasks_of(member); });
    }

    void give(Task& task, std::size_t member, Role role) {
        assigned_[member][role][task.subtopology->id].emplace(task.partition, 0);
        task.processes.push_back(loads_.process_of(member));
        loads_.add_task(member);
    }

    Loads loads_;
    std::vector<Tasks> assigned_;
    std::vector<Task> tasks_;  ///< by subtopology, then by partition
    std::vector<Task*> by_partition_;
    std::map<std::string_view, std::pair<std::size_t, std::int32_t>>
        ranges_;  ///< first task and count of a subtopology
};

}  // namespace

std::vector<Tasks> assign_sticky(std::span<const SubtopologyTasks> subtopologies, std::span<const Candidate> members,
                                 std::int32_t standby_replicas) {
    if (members.empty()) return {};
    StickyAssignor assignor(subtopologies, members);
    assignor.assign_active();
    if (standby_replicas > 0) assignor.assign_standbys(static_cast<std::size_t>(standby_replicas));
    return std::move(assignor).result();
}

}  // namespace moldau::coordinator::streams
