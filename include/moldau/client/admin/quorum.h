#pragma once
// The quorum of the controllers, as its leader describes it. On the command's shard.

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include <moldau/base/json.h>
#include <moldau/client/session.h>
#include <moldau/raft/types.h>

namespace moldau::client {

struct QuorumReplica {
    NodeId node = no_node;
    DirectoryId directory_id{};
    Offset log_end{0};
    std::int64_t lag = 0;                           ///< in records behind the leader
    std::string_view role;                          ///< "leader", "voter" or "observer"
    std::optional<std::int64_t> last_fetch_age_ms;  ///< nothing if it has not fetched from this leader
    std::optional<std::int64_t> caught_up_age_ms;   ///< time since it had all records; nothing if it never had
    std::vector<raft::Endpoint> listeners;          ///< of a controller, if the leader knows them

    bool is_voter() const { return role != "observer"; }
    /// Also one that only observes. Active controllers of Apache Kafka do not tell of those.
    bool is_controller() const { return is_voter() || !listeners.empty(); }
    /// Returns whether the leader has lost sight of it. Replicas fetch at least twice a second.
    bool is_silent() const { return !last_fetch_age_ms || *last_fetch_age_ms > 5'000; }
};

struct Quorum {
    NodeId leader = no_node;
    LeaderEpoch epoch{0};
    Offset high_watermark{0};
    std::vector<QuorumReplica> replicas;  ///< voters first
    Timestamp time{0};                    ///< by the leader's clock; the ages count back from it

    /// Returns the voter of that id, else the observer that fetched last: a node that was formatted anew is there with
    /// its former directory, too, for some minutes. Null if there is none.
    const QuorumReplica* find(NodeId node) const;
};

/// Fails if the controllers have no leader, after five seconds at most.
runtime::Task<Outcome<Quorum>> fetch_quorum(Session& session);

void write(Json& json, const Quorum& quorum);

}  // namespace moldau::client
