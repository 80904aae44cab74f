#pragma once
// What all roles work on: the log, the election state, requests to others, and the output that is being collected.

#include <optional>
#include <set>
#include <utility>

#include <moldau/raft/core.h>

#include "connections.h"
#include "local_log.h"

namespace moldau::raft {

/// A member and where it listens. Requests go to the first endpoint of the quorum's listener.
struct Member {
    NodeId id = no_node;
    std::vector<Endpoint> endpoints = {};
};

class Context {
 public:
    Context(Options options, Recovered recovered);

    const Options& options() const { return options_; }
    const Timing& timing() const { return options_.timing; }
    const ReplicaKey& self() const { return options_.self; }
    LocalLog& log() { return log_; }
    const LocalLog& log() const { return log_; }
    const VoterSet& voters() const { return log_.control().voters(); }
    bool is_voter() const { return voters().contains(self()); }
    /// Stands for election: a voter, or one whose removal may not be committed yet. It may have the longest log, so
    /// that the others cannot win.
    bool is_eligible() const;
    bool is_only_voter() const { return voters().is_only_voter(self()); }
    /// Where others reach this replica.
    const std::vector<Endpoint>& own_endpoints() const;
    /// How this replica should stand in the voter set.
    Voter own_voter() const { return {.key = self(), .endpoints = own_endpoints()}; }

    // The election state.
    /// Has the state written, if it is another than last time.
    void save(ElectionState state);
    void note_saved(const ElectionState& state) { saved_ = state; }
    const ElectionState& election() const { return requested_; }
    /// Whether epoch, vote and recovery state are on disk. The leader may be forgotten in a crash without harm.
    bool is_bound() const;
    /// A random time within which others that begin now will mostly not stand for election, too.
    MonotonicMs draw_election_deadline(Now now);

    // Recovery from lost votes or a lost log.
    RecoveryState recovery() const { return recovery_; }
    /// Takes effect on disk with the next save().
    void end_recovery() { recovery_ = RecoveryState::none; }
    /// Records a vote for `candidate` in the present epoch, in place of one that may have been forgotten.
    void spend_vote(NodeId candidate) { spent_vote_ = {requested_.epoch, candidate}; }
    bool may_vote(bool is_pre_vote, Offset candidate_end) const;
    /// A response of `peer` has reported its epoch.
    void note_epoch_of(NodeId peer) { heard_.insert(peer); }
    std::vector<NodeId> unheard_voters() const;
    /// Whether a leader may count this replica's fetches. Not while it may have promised a higher epoch to a voter.
    bool may_acknowledge() const { return unheard_voters().empty(); }

    /// Returns the committed batch that has yet to be compared with a leader's log.
    const std::optional<BatchMark>& unverified() const { return unverified_; }
    void note_verified() { unverified_.reset(); }

    void note_leader_seen(Now now) { leader_seen_at_ = now.monotonic; }
    std::optional<MonotonicMs> leader_seen_at() const { return leader_seen_at_; }

    /// False from resign() on, while the log is being replaced by a snapshot, and during recovery.
    bool may_stand() const;
    /// How often this replica has given up a pre-vote because its log is empty and a voter refused.
    int yielded_rounds() const { return yielded_rounds_; }
    void note_yielded_round() { ++yielded_rounds_; }
    void retire() { retired_ = true; }
    const std::optional<SnapshotId>& installing() const { return installing_; }
    void set_installing(std::optional<SnapshotId> id) { installing_ = id; }

    // Messages.
    Connections& connections() { return connections_; }
    /// Sends a request whose answer is expected. Requires: connections().is_ready(to.id, now).
    void ask(const Member& to, Request request, Now now);
    /// Waits a little before the next request to that member.
    void back_off(NodeId peer, Now now) { connections_.pause(peer, now.monotonic + timing().retry_backoff_ms); }
    /// Asks one of the other voters and bootstrap servers, each in its turn. False if none is ready, or one owes an
    /// answer.
    bool ask_anyone(const Request& request, Now now);
    void reply(const Message& request, Response response, decltype(Outgoing::records) records = {});

    // Output.
    void add_piece(SnapshotPiece piece) { output_.snapshot_pieces.push_back(std::move(piece)); }
    void warn(std::string text) { output_.warnings.push_back(std::move(text)); }
    /// Adds a line for the operator's log, unless this replica is the only voter.
    void report(log::Level level, std::string text);
    void report_conflict(std::string text) { output_.conflict = std::move(text); }
    /// `member` belongs to another cluster. Tells the driver once in a while, since each member may say so each second.
    void tell_of_foreign_member(const Endpoint& member, Now now);
    /// Tells who leads, if that changed.
    void announce(const Leadership& leadership);
    /// Has tick() called by then. Each tick begins with none.
    void wake_at(MonotonicMs time) { wake_at_ = std::min(wake_at_.value_or(time), time); }
    void clear_wake() { wake_at_.reset(); }
    Output take_output();

 private:
    void report_voters();

    const Options options_;
    ElectionState requested_;  ///< what quorum-state will hold
    ElectionState saved_;      ///< what it is known to hold
    Leadership announced_;
    std::optional<BatchMark> unverified_;
    LocalLog log_;
    std::uint64_t random_;  ///< changes with each draw
    bool retired_ = false;
    std::optional<SnapshotId> installing_;
    std::optional<MonotonicMs> leader_seen_at_;
    std::vector<NodeId> reported_voters_;

    RecoveryState recovery_;
    std::set<NodeId> heard_;
    std::pair<LeaderEpoch, NodeId> spent_vote_{no_leader_epoch, no_node};

    Connections connections_;
    std::uint64_t last_correlation_ = 0;
    std::size_t next_contact_ = 0;
    MonotonicMs next_foreign_notice_{0};

    std::optional<MonotonicMs> wake_at_;
    Output output_;
    std::vector<Outgoing> unsent_;  ///< bounded by the other members' connections: each waits for its answer
    int yielded_rounds_ = 0;
};

}  // namespace moldau::raft
