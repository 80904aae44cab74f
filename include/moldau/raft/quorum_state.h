#pragma once
// The file `quorum-state` of the metadata partition: what a voter must not forget. One JSON object; data_version 0
// while kraft.version is 0, otherwise 1. Some operators delete it before each start, so `moldau.vote` holds a second
// copy of epoch and vote. Pure: the driver reads and replaces the files.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <moldau/base/ids.h>
#include <moldau/base/result.h>
#include <moldau/raft/types.h>

namespace moldau::raft {

inline constexpr std::string_view quorum_state_file_name = "quorum-state";
inline constexpr std::string_view vote_file_name = "moldau.vote";
inline constexpr std::string_view conflict_file_name = "moldau.conflict";

/// The restrictions on a replica that may have forgotten its votes or its acknowledged records (ADR 0011).
enum class RecoveryState : std::uint8_t {
    none,
    votes_lost,  ///< the log is whole; votes again once it has heard the epoch of every other voter
    log_lost,    ///< the log is empty or an old copy; must also catch up with a leader
    skipped,     ///< the log is empty, and the operator lets it vote; is no candidate until it has caught up
};

struct ElectionState {
    LeaderEpoch epoch{0};
    NodeId leader_id = no_node;       ///< no_node: not known
    std::optional<ReplicaKey> voted;  ///< for whom this replica voted in `epoch`
    RecoveryState recovery = RecoveryState::none;

    friend bool operator==(const ElectionState&, const ElectionState&) = default;
};

/// The file's content. `voters` stand in data_version 0 alone, which has no directory ids.
std::string encode_quorum_state(const ElectionState& state, std::int16_t kraft_version,
                                const std::vector<NodeId>& voters);

/// Errc::corrupt when it is no such object, or of another data_version.
Result<ElectionState> decode_quorum_state(std::string_view content);

/// Returns the content of `moldau.vote`. It names no leader, so it changes less often than `quorum-state`.
std::string encode_vote(const ElectionState& state, const ReplicaKey& self);
/// Errc::corrupt if the content is malformed or of another version.
Result<ElectionState> decode_vote(std::string_view content);

/// The evidence about past elections that a start finds on disk.
struct StoredElection {
    std::optional<ElectionState> quorum_state = std::nullopt;
    std::optional<ElectionState> vote = std::nullopt;
    Offset log_end{0};
    LeaderEpoch log_epoch{0};       ///< of the last record
    bool written_by_kafka = false;  ///< Apache Kafka ran last, and it does not update `moldau.vote`
    bool is_restored = false;       ///< the operator has declared the volume an old copy
    bool skips_recovery = false;    ///< the operator has lifted the restrictions
};

/// Returns the state in which the replica starts.
ElectionState resume_election(const StoredElection& stored);

}  // namespace moldau::raft
