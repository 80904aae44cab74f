#include "reconcile.h"

#include <algorithm>

namespace moldau::coordinator::streams {
namespace {

bool is_free(const StreamsGroup& group, const Mover& member, Role role, std::string_view id, PartitionIndex partition) {
    return std::ranges::none_of(group.holders_of(id, partition), [&](const Holder& holder) {
        if (holder.member == member.stored) return false;
        return (role == Role::active && holder.role == Role::active) ||
               holder.member->metadata.process_id == member.process_id;
    });
}

/// Divides the member's tasks into those that it keeps and those that it gives up.
Progress divide(const StreamsGroup& group, const Mover& member, const Tasks& target) {
    Progress next{.previous_epoch = member.progress.epoch};
    member.progress.assigned.for_each(
        [&](Role role, const std::string& id, PartitionIndex partition, std::int32_t since) {
            const bool awaits_promotion = role != Role::active && target.contains(Role::active, id, partition);
            if (target.contains(role, id, partition) || awaits_promotion) {
                next.assigned[role][id].emplace(partition, since);
                return;
            }
            const bool becomes_standby =
                target.contains(Role::standby, id, partition) && is_free(group, member, Role::standby, id, partition);
            if (becomes_standby) next.assigned[Role::standby][id].emplace(partition, 0);
            if (!becomes_standby || role == Role::active) next.revoking[role][id].emplace(partition, since);
        });
    return next;
}

/// Adds the task in this role, in place of any other.
void grant(Tasks& tasks, Role role, const std::string& id, PartitionIndex partition, std::int32_t epoch) {
    for (const Role other : all_roles) {
        const auto partitions = tasks[other].find(id);
        if (partitions == tasks[other].end()) continue;
        partitions->second.erase(partition);
        if (partitions->second.empty()) tasks[other].erase(partitions);
    }
    tasks[role][id].emplace(partition, role == Role::active ? epoch : 0);
}

}  // namespace

bool OwnedTasks::may_include_revoked(const Progress& progress) const {
    if (!are_reported()) return !progress.revoking.empty();
    // A member that has missed a response reports the task in its former role.
    return any([&](Role role, std::string_view id, PartitionIndex partition) {
        return progress.revoking.contains_in_any_role(id, partition) &&
               !progress.assigned.contains(role, id, partition);
    });
}

bool OwnedTasks::are_within(const Tasks& assigned) const {
    return are_reported() && !any([&](Role role, std::string_view id, PartitionIndex partition) {
               return role == Role::active ? !assigned.contains(role, id, partition)
                                           : !assigned.contains_in_any_role(id, partition);
           });
}

bool OwnedTasks::differ_from(const Tasks& tasks) const {
    if (!are_reported()) return false;
    std::size_t unreported = 0;
    tasks.for_each([&](Role, const std::string&, PartitionIndex, std::int32_t) { ++unreported; });
    const bool has_others = any([&](Role role, std::string_view id, PartitionIndex partition) {
        return !tasks.contains(role, id, partition) || unreported-- == 0;
    });
    return has_others || unreported > 0;
}

Progress reconcile(const StreamsGroup& group, const Mover& member, const Destination& destination,
                   const OwnedTasks& owned) {
    const Progress& progress = member.progress;
    if (progress.has_reached(destination.epoch) || owned.may_include_revoked(progress)) return progress;

    Progress next = divide(group, member, destination.target);
    if (owned.may_include_revoked(next)) {
        // A new epoch after each revocation fences the commits for the tasks that the member has given up.
        next.epoch = progress.state == TaskState::unrevoked_tasks ? progress.epoch + 1 : progress.epoch;
        next.state = TaskState::unrevoked_tasks;
        return next;
    }

    next.revoking = {};
    next.epoch = destination.epoch;
    destination.target.for_each([&](Role role, const std::string& id, PartitionIndex partition, std::int32_t) {
        if (next.assigned.contains(role, id, partition)) return;
        if (is_free(group, member, role, id, partition)) {
            grant(next.assigned, role, id, partition, destination.epoch);
        } else {
            next.state = TaskState::unreleased_tasks;
        }
    });
    return next;
}

}  // namespace moldau::coordinator::streams
