#pragma once
// A partition has exactly one role, and begins as a Follower without a leader. A new role has none of the old one's
// state. docs/internals/partition.md explains why each transition is safe.
//
//   from                 event                                to          waiting producers
//   any but Closed       lead() in a new epoch                Leader      go on waiting
//   any but Closed       the same for a mirror or a restore   CopyLeader  go on waiting
//   Leader, CopyLeader   lead() in the same epoch             the same    go on waiting
//   CopyLeader           its log is truncated                 the same    get NOT_LEADER_OR_FOLLOWER
//   any but Closed       follow()                             Follower    get NOT_LEADER_OR_FOLLOWER
//   any                  close(), stop_for_reopening(),       Closed      get the reason
//                        or the device fails

#include <variant>

#include <moldau/replication/followers.h>

namespace moldau::replication {

namespace role {

/// Copies the log of the leader, and serves consumers in its rack.
struct Follower {
    LeaderEpoch epoch = no_leader_epoch;
    bool lags = false;  ///< its leader has committed records that it lacks, or has not responded yet
};

/// Appends the batches of producers.
struct Leader {
    Followers followers;
    LeaderEpoch stamped_epoch;      ///< of new batches; the log's last epoch
    bool has_foreign_transactions;  ///< perhaps; it leads a promoted topic and has yet to abort them
};

/// Appends the batches of another cluster, whose epochs are all below its own.
struct CopyLeader {
    Followers followers;
};

struct Closed {
    protocol::ErrorCode reason;
};

/// Requires: the role is one of the two leaders.
auto& followers_of(auto& role) {
    if (auto* leader = std::get_if<Leader>(&role)) return leader->followers;
    return std::get<CopyLeader>(role).followers;
}

}  // namespace role

using Role = std::variant<role::Follower, role::Leader, role::CopyLeader, role::Closed>;

}  // namespace moldau::replication
