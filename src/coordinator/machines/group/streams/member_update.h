#pragma once
// One heartbeat of a member that joins or stays. As in Apache Kafka's coordinator, whose records these are:
//
//   members, topics or settings change        the group's epoch rises
//   the group's epoch is above the target's   the target is computed, at most once in the assignment interval
//   the member is behind the target           it gives up tasks, then gets new ones (reconcile.h)

#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "membership.h"
#include "reconcile.h"
#include "settings.h"

namespace moldau::coordinator::streams {

/// Lives for one request. Call check(), and apply() if that found nothing.
class MemberUpdate {
 public:
    /// Requires: the request is well-formed and its epoch is not negative.
    MemberUpdate(Turn& turn, StreamsGroup& group, const protocol::StreamsGroupHeartbeatRequest& request,
                 const Caller& caller);

    /// Writes nothing.
    std::optional<Rejection> check();
    /// Writes the records and sets the timers.
    void apply();

    // The outcome, after apply(). The group does not show it until the records are replayed.

    const Settings& settings() const { return settings_; }
    const Topology& topology() const { return *topology_; }
    const Layout& layout() const { return group_.soft().cached.layout; }
    const StreamsMember& before() const { return *before_; }
    const StreamsMember& after() const { return after_; }
    /// Returns why the target is behind the group's epoch; empty if it is not.
    std::string_view delay() const { return delay_; }

 private:
    std::optional<Rejection> find_member();
    std::optional<Rejection> find_static_member(const std::string& holder);
    std::optional<Rejection> check_epoch() const;
    std::optional<Rejection> choose_topology();
    std::optional<Rejection> update_layout();
    std::optional<Rejection> check_owned_tasks() const;

    void write_replacement();
    /// Returns whether the change concerns the assignor.
    bool update_metadata();
    void note_task_offsets();
    /// Returns the group's epoch.
    std::int32_t update_epoch(bool member_changed);
    Destination update_target(std::int32_t epoch);
    void assign(std::int32_t epoch);
    const Tasks* previous_target() const { return group_.target_of(replaced_ ? *replaced_ : member_id_); }

    Turn& turn_;
    StreamsGroup& group_;
    const protocol::StreamsGroupHeartbeatRequest& request_;
    const Caller& caller_;
    const std::string_view group_id_;
    const std::string member_id_;
    const bool joins_;
    const OwnedTasks owned_;
    const Settings settings_;

    std::shared_ptr<const Topology> topology_;
    std::optional<std::string> replaced_;  ///< the former id of a static member that returns
    StreamsMember newcomer_;               ///< the state of a member whose id is new
    const StreamsMember* before_ = nullptr;
    StreamsMember after_;
    Tasks new_target_;
    std::string_view delay_;
};

}  // namespace moldau::coordinator::streams
