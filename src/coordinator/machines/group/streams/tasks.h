#pragma once
// Sets of tasks. A task is one partition of one subtopology; a member runs it in one of three roles. Pure.

#include <algorithm>
#include <array>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <moldau/base/ids.h>
#include <moldau/protocol/text.h>

namespace moldau::coordinator::streams {

/// Only Apache Kafka's coordinator assigns warm-up tasks. They are revoked here like any other.
enum class Role : std::uint8_t { active, standby, warmup };
inline constexpr std::array all_roles = {Role::active, Role::standby, Role::warmup};

/// A value for each of some tasks, by subtopology and partition.
template <class Value>
using ByTask = std::map<std::string, std::map<PartitionIndex, Value>, std::less<>>;

/// Returns null if the task has no value.
template <class Value>
const Value* find_task(const ByTask<Value>& values, std::string_view subtopology, PartitionIndex partition) {
    const auto partitions = values.find(subtopology);
    if (partitions == values.end()) return nullptr;
    const auto found = partitions->second.find(partition);
    return found == partitions->second.end() ? nullptr : &found->second;
}

/// The value is the member's epoch when it was given an active task. It is 0 in targets and for the other roles. No
/// subtopology is listed without partitions.
using TaskSet = ByTask<std::int32_t>;

/// The tasks of one member.
class Tasks {
 public:
    TaskSet& operator[](Role role) { return by_role_[std::to_underlying(role)]; }
    const TaskSet& operator[](Role role) const { return by_role_[std::to_underlying(role)]; }

    bool contains(Role role, std::string_view subtopology, PartitionIndex partition) const {
        return find_task((*this)[role], subtopology, partition) != nullptr;
    }
    bool contains_in_any_role(std::string_view subtopology, PartitionIndex partition) const {
        return std::ranges::any_of(all_roles, [&](Role role) { return contains(role, subtopology, partition); });
    }
    bool empty() const {
        return std::ranges::all_of(by_role_, [](const TaskSet& tasks) { return tasks.empty(); });
    }
    /// Calls `visit(role, subtopology, partition, epoch)` for each task.
    template <class Visit>
    void for_each(Visit visit) const {
        for (const Role role : all_roles)
            for (const auto& [subtopology, partitions] : (*this)[role])
                for (const auto& [partition, epoch] : partitions) visit(role, subtopology, partition, epoch);
    }

    bool operator==(const Tasks&) const = default;

 private:
    std::array<TaskSet, all_roles.size()> by_role_;
};

/// Converts to the list of a message or record. Each of them has a type TaskIds of its own.
template <class TaskIds>
std::vector<TaskIds> to_task_ids(const TaskSet& tasks) {
    std::vector<TaskIds> list;
    list.reserve(tasks.size());
    for (const auto& [subtopology, partitions] : tasks) {
        TaskIds& ids = list.emplace_back();
        ids.subtopology_id = protocol::Text(subtopology);
        for (const auto& [partition, epoch] : partitions) ids.partitions.push_back(partition);
    }
    return list;
}

/// Sets the three lists of a message or record.
template <class TaskIds, class Message>
void set_task_ids(Message& message, const Tasks& tasks) {
    message.active_tasks = to_task_ids<TaskIds>(tasks[Role::active]);
    message.standby_tasks = to_task_ids<TaskIds>(tasks[Role::standby]);
    message.warmup_tasks = to_task_ids<TaskIds>(tasks[Role::warmup]);
}

}  // namespace moldau::coordinator::streams
