#pragma once
// The task assignor `sticky`. It balances tasks over members and moves as little state as it can. Pure.

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "tasks.h"

namespace moldau::coordinator::streams {

inline constexpr std::string_view sticky_assignor_name = "sticky";

struct SubtopologyTasks {
    std::string id;
    std::int32_t count = 0;
    bool is_stateful = false;
};

struct Candidate {
    std::string_view process_id;                  ///< the members of one process share a state directory
    const Tasks* previous = nullptr;              ///< its last target; null if it has none
    const ByTask<Offset>* local_state = nullptr;  ///< tasks whose state it has reported; may be null
};

/// Returns the tasks of each member, in the order of `members`.
///
/// Each task is active on one member, and the members' numbers of active tasks differ by at most one. A task stays with
/// its member, or goes to a member that has its state, or to the least loaded one. A stateful task gets
/// `standby_replicas` standbys if there are enough processes, because a process runs a task at most once.
std::vector<Tasks> assign_sticky(std::span<const SubtopologyTasks> subtopologies, std::span<const Candidate> members,
                                 std::int32_t standby_replicas);

}  // namespace moldau::coordinator::streams
