#pragma once
// KRaft as a pure state machine: time, messages and proposals go in; what to write, to send and to apply comes out. It
// does no I/O and has no clock; chance comes from a seed. Owned by the metadata log's driver, on its shard.
//
// After each call the driver takes the output and obeys it in the order of its fields. It tells on_persisted() what has
// become durable. The core holds messages back until the epoch and the vote that they rest on are on disk, so the
// driver sends what it gets at once. `apply` is a range of the log that is committed from now on.
//
// A replica that is no voter (a broker, or a controller that may join) is an observer: unattached or a follower that
// never stands for election.

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include <moldau/base/bytes.h>
#include <moldau/base/ids.h>
#include <moldau/base/log.h>
#include <moldau/base/result.h>
#include <moldau/protocol/messages/describe_quorum.h>
#include <moldau/raft/epoch_history.h>
#include <moldau/raft/messages.h>
#include <moldau/raft/quorum_state.h>
#include <moldau/raft/snapshot.h>
#include <moldau/raft/types.h>
#include <moldau/raft/voter_set.h>

namespace moldau::raft {

/// Settings of the same names below controller.quorum, with Kafka's defaults.
struct Timing {
    std::int64_t election_timeout_ms = 1000;  ///< at least; at random up to twice as long
    std::int64_t fetch_timeout_ms = 2000;
    std::int64_t election_backoff_max_ms = 1000;
    std::int64_t request_timeout_ms = 2000;
    std::int64_t retry_backoff_ms = 20;
};

struct Options {
    ReplicaKey self;
    std::size_t max_batch_bytes = 8 * 1024 * 1024;  ///< Kafka's bound for a batch of the metadata log
    std::int32_t fetch_max_bytes = 1024 * 1024;
    std::int32_t fetch_snapshot_max_bytes = 1024 * 1024;
    std::string cluster_id = {};                   ///< sent, and checked in requests; empty: neither
    std::string listener = "CONTROLLER";           ///< by which the members reach each other
    std::vector<Endpoint> endpoints = {};          ///< this replica's own; none: it cannot become a voter
    std::vector<Endpoint> bootstrap_servers = {};  ///< where to ask for the leader besides the known voters
    std::uint64_t seed = 0;                        ///< of random timeouts: another one on each node
    Timing timing = {};
};

/// The snapshots on disk, without the bootstrap snapshot, and the log's first offset. If that is not 0, the oldest
/// snapshot ends there or behind it.
struct StoredSnapshots {
    Offset log_start{0};
    std::map<SnapshotId, std::int64_t> size_bytes = {};
};

/// Identifies the content of a batch.
struct BatchMark {
    Offset base_offset;
    std::uint32_t crc;
};

/// What the driver found on disk.
struct Recovered {
    ElectionState election = {};                ///< see resume_election()
    Offset applied_end{0};                      ///< the snapshot's end, or 0
    Offset log_end{0};                          ///< where the log ends; the snapshot's end when that is behind it
    Offset durable_end{0};                      ///< of which this much is on disk for certain
    EpochHistory epochs = EpochHistory();       ///< over snapshot and log
    ControlHistory control = ControlHistory();  ///< the same
    StoredSnapshots snapshots = {};
    Offset committed_end{0};  ///< by the last checkpoint; the log is never truncated below it
    /// The last batch before `committed_end`, unless a snapshot covers it. The first leader must have the same batch.
    std::optional<BatchMark> last_committed = std::nullopt;
};

/// A batch to append at the log's end.
struct Append {
    Offset base_offset;
    Offset end_offset;
    LeaderEpoch epoch;
    Bytes batch;  ///< offsets and epoch are in place
};

/// Replaces the files of the election state: first `moldau.vote` if its content changes, then `quorum-state`.
struct StateToSave {
    ElectionState state;
    std::string content;  ///< of `quorum-state`
    std::string vote;     ///< of `moldau.vote`; empty for an only voter, which needs no such file
};

StateToSave state_to_save(const ElectionState& state, const ReplicaKey& self, const ControlHistory& control);

struct Persist {
    std::optional<StateToSave> state;
    std::optional<Offset> truncate_to;  ///< the log's new end, before anything is appended
    std::vector<Append> appends;        ///< consecutive

    bool empty() const { return !state && !truncate_to && appends.empty(); }
};

/// Part of a snapshot that the leader has in place of old records. The piece at position 0 replaces what there may be
/// of that snapshot. After the last one the driver makes the file durable, lets the log begin anew at the snapshot's
/// end, and calls on_snapshot_installed(), or on_snapshot_rejected() if the content is damaged. A crash before that
/// leaves a log that ends before the snapshot, or has another epoch there: the next start has to empty it.
struct SnapshotPiece {
    SnapshotId id;
    std::int64_t position = 0;
    Bytes bytes;
    bool last = false;
};

/// Records to put into a FetchResponse: from `from` to the log's end, but not more than `max_bytes` unless the first
/// batch is larger. Requires: read before a later output truncates the log.
struct LogRead {
    Offset from;
    std::int32_t max_bytes;
};

/// Bytes to put into a FetchSnapshotResponse, at most `max_bytes`.
struct SnapshotRead {
    SnapshotId id;
    std::int64_t position;
    std::int32_t max_bytes;
};

struct Outgoing {
    Message message;
    /// What the driver reads from disk and puts into the answer, whose other fields are set.
    std::variant<std::monostate, LogRead, SnapshotRead> records = {};
};

/// Records of [begin, end) are committed.
struct CommittedRange {
    Offset begin;
    Offset end;

    friend bool operator==(const CommittedRange&, const CommittedRange&) = default;
};

struct Leadership {
    LeaderEpoch epoch;
    NodeId leader_id;    ///< no_node: not known
    Offset epoch_start;  ///< where its records begin, when this replica leads; else no_offset

    friend bool operator==(const Leadership&, const Leadership&) = default;
};

/// A line for the operator's log.
struct Event {
    log::Level level;
    std::string text;
};

struct Output {
    /// Set if the quorum has two histories. The driver must stop without obeying the rest, which preserves the log.
    std::optional<std::string> conflict;
    Persist persist;
    std::vector<SnapshotPiece> snapshot_pieces;
    std::vector<Outgoing> send;
    std::optional<CommittedRange> apply;  ///< before `leadership` is told
    /// Set when it changed. This replica is named once it has committed all that earlier leaders left.
    std::optional<Leadership> leadership;
    std::vector<Event> events;                 ///< elections, changes of the voters, recovery
    std::vector<std::string> warnings;         ///< for the log: what another replica did against the protocol
    std::optional<Endpoint> foreign_member;    ///< belongs to another cluster and refuses this one's id; every 30 s
    std::optional<MonotonicMs> next_deadline;  ///< when to tick() at the latest; nothing: only upon other calls
};

struct Persisted {
    /// All before it is on disk, of the log as the outputs taken so far have left it.
    Offset durable_end;
    std::optional<ElectionState> state;  ///< the last state saved, when one was
};

enum class Grouping : std::uint8_t {
    one_batch,     ///< committed as a whole or not at all
    many_batches,  ///< in order, as many as it takes: a failure may leave the first of them
};

enum class ProposeRefusal {
    not_leader,  ///< this replica does not lead in that epoch
    too_large,   ///< the records do not fit into one batch, or one of them does not
};

enum class RoleKind : std::uint8_t { unattached, prospective, candidate, leader, follower, resigned };

std::string_view to_string(RoleKind role);

struct Transition {
    RoleKind from;
    RoleKind to;
    std::string_view when;
};

/// All changes of role. An observer is unattached or a follower, and has no others of these. Unattached includes having
/// voted. To stay in a role in a higher epoch is a transition, too.
inline constexpr std::array transitions{
    Transition{RoleKind::unattached, RoleKind::unattached, "a higher epoch is heard of, or a vote is given"},
    Transition{RoleKind::unattached, RoleKind::prospective, "the election timeout expires; at once as the only voter"},
    Transition{RoleKind::unattached, RoleKind::follower, "a leader of this or a higher epoch is heard of"},
    Transition{RoleKind::prospective, RoleKind::unattached,
               "a higher epoch is heard of, a vote is given, or the pre-vote fails"},
    Transition{RoleKind::prospective, RoleKind::candidate, "a majority would vote for this replica"},
    Transition{RoleKind::prospective, RoleKind::follower,
               "a leader is heard of, or the pre-vote fails and the former one is known"},
    Transition{RoleKind::candidate, RoleKind::unattached, "a higher epoch is heard of"},
    Transition{RoleKind::candidate, RoleKind::prospective, "the election timeout expires"},
    Transition{RoleKind::candidate, RoleKind::leader, "a majority voted for this replica"},
    Transition{RoleKind::candidate, RoleKind::follower, "a leader of this or a higher epoch is heard of"},
    Transition{RoleKind::leader, RoleKind::unattached, "a higher epoch is heard of"},
    Transition{RoleKind::leader, RoleKind::follower, "a leader of a higher epoch is heard of"},
    Transition{RoleKind::leader, RoleKind::resigned,
               "it shuts down, cannot write, lost touch with the majority, or is no voter any more"},
    Transition{RoleKind::follower, RoleKind::unattached, "a higher epoch is heard of"},
    Transition{RoleKind::follower, RoleKind::prospective, "the fetch timeout expires"},
    Transition{RoleKind::follower, RoleKind::follower, "a leader of a higher epoch is heard of"},
    Transition{RoleKind::resigned, RoleKind::unattached, "a higher epoch is heard of, or the election timeout expires"},
    Transition{RoleKind::resigned, RoleKind::prospective, "a restarted leader is the only voter"},
    Transition{RoleKind::resigned, RoleKind::follower, "a leader of a higher epoch is heard of"},
};

class Replica;

class Core {
 public:
    /// Begins in the role that the saved state tells.
    /// Requires: applied_end <= durable_end <= log_end.
    Core(Options options, Recovered recovered);

    Core(Core&&) noexcept;
    Core& operator=(Core&&) noexcept;
    ~Core();

    /// Call once at the start, at next_deadline, and whenever it suits.
    void tick(Now now);

    /// A request or an answer has come in. Borrowed during the call. Late and doubled answers are ignored.
    void step(const Message& message, Now now);

    /// The request of that number will not be answered: the connection failed. `is_refused`: nobody listens there any
    /// more, so a follower need not wait for its leader's silence to last.
    void on_request_failed(NodeId peer, std::uint64_t correlation, Now now, bool is_refused = false);

    /// Writes values as records without keys. Returns the offset of the last; committed when `apply` has passed it.
    /// Nothing is written when it is refused. Requires: at least one.
    std::expected<Offset, ProposeRefusal> propose(LeaderEpoch epoch, std::span<const Bytes> values, Now now,
                                                  Grouping grouping = Grouping::one_batch);

    /// Raises kraft.version from 0 to 1, which moves the voter set from the configuration into the log. The change is
    /// committed once `apply` has reached log_end(). Errc::invalid names the obstacle.
    Result<> upgrade_kraft_version(bool validate_only, Now now);

    /// For the shutdown: a leader leads no more, and this replica stands for no election until it is opened again.
    void resign(Now now);

    /// For a leader that cannot write: lets another lead, unless this replica is the only voter. It may stand again.
    void step_down(Now now);

    /// Calls may be merged or late, but `durable_end` never goes back, except by a truncation.
    void on_persisted(const Persisted& persisted, Now now);

    /// Snapshots were written or removed.
    void on_snapshots(StoredSnapshots snapshots);

    // The end of the pieces that Output::snapshot_pieces describes.
    void on_snapshot_installed(SnapshotId id, std::int64_t size_bytes, const SnapshotHeader& header, Now now);
    void on_snapshot_rejected(Now now);

    Output take_output();

    RoleKind role() const;
    LeaderEpoch epoch() const;
    /// no_node when it is not known.
    NodeId leader_id() const;
    /// Returns the vote in the election state of this epoch; no_node if it has none, as a leader's.
    NodeId voted_for() const;
    /// Where the leader listens; empty if it is not known.
    std::vector<Endpoint> leader_endpoints() const;
    Offset log_end() const;
    Offset high_watermark() const;
    const ControlHistory& control() const;
    std::int16_t kraft_version() const { return control().kraft_version(); }
    const VoterSet& voters() const { return control().voters(); }

    RecoveryState recovery() const;
    /// Returns the voters whose epoch this replica has yet to hear before its recovery can end.
    std::vector<NodeId> unheard_voters() const;
    /// Returns when this replica last led, or had a response from a leader; `nullopt` if it never did.
    std::optional<MonotonicMs> leader_seen_at() const;

    /// Asserts the invariants of log and role. For the simulators.
    void check_invariants() const;

    /// The answer to DescribeQuorum about the metadata partition.
    protocol::DescribeQuorumResponse describe_quorum(Now now) const;

 private:
    std::unique_ptr<Replica> replica_;
};

}  // namespace moldau::raft
