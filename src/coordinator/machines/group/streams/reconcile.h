#pragma once
// Moves one member of a streams group towards its target. Pure.
//
//   state       the member                                          next
//   stable      is behind the target and has tasks outside of it    unrevoked, in its old epoch
//   unrevoked   reports that it has given them up                   as from stable
//   any         has nothing to give up                              the target's epoch, with all tasks that are free;
//                                                                   unreleased while some are not, otherwise stable
//
// A task that only changes its role stays with the member all the time, so that Kafka Streams keeps its state.

#include <cstdint>
#include <string_view>

#include <moldau/protocol/messages/streams_group_heartbeat.h>

#include "streams_group.h"

namespace moldau::coordinator::streams {

/// The tasks that a heartbeat reports. Borrows from the request, which has all three lists or none.
class OwnedTasks {
 public:
    explicit OwnedTasks(const protocol::StreamsGroupHeartbeatRequest& request) : request_(request) {}

    /// A member omits the lists while they do not change.
    bool are_reported() const { return request_.active_tasks.has_value(); }
    /// Returns whether the member may still run a task that it has to give up.
    bool may_include_revoked(const Progress& progress) const;
    /// Returns whether they are reported and assigned. A standby may have been promoted since.
    bool are_within(const Tasks& assigned) const;
    /// Returns whether the lists are reported and name other tasks.
    bool differ_from(const Tasks& tasks) const;

    /// Returns whether `test(role, subtopology, partition)` holds for a reported task.
    template <class Test>
    bool any(Test test) const {
        if (!are_reported()) return false;
        const std::array lists = {&*request_.active_tasks, &*request_.standby_tasks, &*request_.warmup_tasks};
        for (const Role role : all_roles)
            for (const auto& ids : *lists[std::to_underlying(role)])
                for (const PartitionIndex partition : ids.partitions)
                    if (test(role, ids.subtopology_id.view(), partition)) return true;
        return false;
    }

 private:
    const protocol::StreamsGroupHeartbeatRequest& request_;
};

struct Destination {
    std::int32_t epoch;
    const Tasks& target;
};

/// The member that moves.
struct Mover {
    const StreamsMember* stored;  ///< as the group has it, perhaps under its former id; null if it is new
    const Progress& progress;
    std::string_view process_id;
};

/// Returns the member's next step, which may equal its progress. A task is free for the role active if no other member
/// has it in that role, and for any role only if no other member of the process has it.
Progress reconcile(const StreamsGroup& group, const Mover& member, const Destination& destination,
                   const OwnedTasks& owned);

}  // namespace moldau::coordinator::streams
