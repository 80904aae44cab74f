#pragma once
// How far the other replicas have come, as their leader knows from what they fetch: voters, and observers, who are
// forgotten after a while.

#include <map>
#include <vector>

#include "context.h"

namespace moldau::raft {

class Followers {
 public:
    struct Progress {
        Offset durable_end = no_offset;
        std::optional<MonotonicMs> fetched_at = std::nullopt;
        Timestamp last_fetch = no_timestamp;
        Timestamp last_caught_up = no_timestamp;
        Offset leader_end_at_last_fetch = no_offset;
        bool has_reached_high_watermark = false;
    };

    explicit Followers(Now elected) : elected_at_(elected.monotonic) {}

    /// The replica lives, and follows this leader.
    void note_contact(const Context& context, const ReplicaKey& replica, Now now);
    /// It has all before `durable_end` on disk, and the same as the leader has there.
    void note_fetch(const Context& context, const ReplicaKey& replica, Offset durable_end, Offset known_high_watermark,
                    Now now);

    /// Carries the progress of static voters over to their keys in `voters`, which have directory ids.
    void identify(const VoterSet& voters);

    /// The largest offset up to which a majority of voters has the log on disk. `own_end`: this replica's.
    Offset majority_end(const Context& context, Offset own_end) const;
    /// Since when a majority of voters, this replica counted, has not been heard of.
    MonotonicMs majority_contact(const Context& context, Now now) const;
    std::optional<MonotonicMs> last_contact(const Voter& voter) const;
    /// Whether a majority of `voters`, this replica counted, was heard of at `since` or later. A voter that has never
    /// caught up does not count, because it may be recovering and unable to vote.
    bool hears_majority(const Context& context, const VoterSet& voters, MonotonicMs since) const;
    /// It has reached the leader's end, and fetched within the last hour: as a voter it would not hold up commits.
    /// It has also reached a high watermark that it knew. Before that a new node is recovering, and would not vote.
    bool is_caught_up(const ReplicaKey& replica, Now now) const;

    /// The other voters, the most advanced first.
    std::vector<ReplicaKey> successors(const Context& context) const;

    void describe(const Context& context, protocol::DescribeQuorumResponse::PartitionData& partition, Now now) const;

 private:
    Progress& progress_of(const Context& context, const ReplicaKey& replica);
    template <class T, class Of>
    T majority(const Context& context, const VoterSet& voters, T own, T unknown, const Of& of) const;

    MonotonicMs elected_at_;
    std::map<ReplicaKey, Progress> replicas_;  ///< voters by their key in the voter set
};

}  // namespace moldau::raft
