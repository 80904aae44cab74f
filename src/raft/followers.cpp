#include "followers.h"

#include <algorithm>
#include <functional>
#include <limits>

namespace moldau::raft {
namespace {

constexpr std::int64_t observer_session_ms = 5 * 60 * 1000;
constexpr std::int64_t caught_up_within_ms = 60 * 60 * 1000;

/// A replica that is still recovering does not vote. Its fetches name no high watermark.
bool has_recovered(const Followers::Progress& progress) {
    return progress.last_caught_up != no_timestamp && progress.has_reached_high_watermark;
}

}  // namespace

// A static voter has no directory id in the set: there the latest fetch counts, whichever directory it came from. An
// older one's progress would promise what a replaced disk has lost.
Followers::Progress& Followers::progress_of(const Context& context, const ReplicaKey& replica) {
    return replicas_[context.voters().contains(replica) ? context.voters().find(replica.id)->key : replica];
}

void Followers::note_contact(const Context& context, const ReplicaKey& replica, Now now) {
    if (replica.id < NodeId(0)) return;  // a client that reads the log
    std::erase_if(replicas_, [&](const auto& entry) {
        return !context.voters().contains(entry.first) && entry.second.fetched_at &&
               now.monotonic - *entry.second.fetched_at >= observer_session_ms;
    });
    progress_of(context, replica).fetched_at = now.monotonic;
}

void Followers::note_fetch(const Context& context, const ReplicaKey& replica, Offset durable_end,
                           Offset known_high_watermark, Now now) {
    if (replica.id < NodeId(0)) return;
    const Offset log_end = context.log().end();
    Progress& progress = progress_of(context, replica);
    if (durable_end >= log_end) {
        progress.last_caught_up = now.wall;
    } else if (progress.leader_end_at_last_fetch > Offset(0) && durable_end >= progress.leader_end_at_last_fetch) {
        progress.last_caught_up = std::max(progress.last_caught_up, progress.last_fetch);
    }
    progress.leader_end_at_last_fetch = log_end;
    progress.last_fetch = now.wall;
    progress.durable_end = durable_end;
    progress.has_reached_high_watermark = known_high_watermark >= Offset(0) &&
                                          (progress.has_reached_high_watermark || durable_end >= known_high_watermark);
}

void Followers::identify(const VoterSet& voters) {
    for (const auto& [id, voter] : voters.voters())
        if (auto progress = replicas_.extract(ReplicaKey{.id = id})) replicas_[voter.key] = progress.mapped();
}

/// The largest value that a majority of `voters` has reached.
template <class T, class Of>
T Followers::majority(const Context& context, const VoterSet& voters, T own, T unknown, const Of& of) const {
    std::vector<T> values;
    for (const auto& [id, voter] : voters.voters()) {
        if (id == context.self().id) {
            values.push_back(own);
        } else {
            const auto found = replicas_.find(voter.key);
            values.push_back(found == replicas_.end() ? unknown : of(found->second));
        }
    }
    if (values.empty()) return unknown;
    std::ranges::sort(values, std::greater<>());
    return values[values.size() / 2];
}

Offset Followers::majority_end(const Context& context, Offset own_end) const {
    return majority(context, context.voters(), own_end, no_offset, std::mem_fn(&Progress::durable_end));
}

MonotonicMs Followers::majority_contact(const Context& context, Now now) const {
    return majority(context, context.voters(), now.monotonic, elected_at_,
                    [this](const Progress& progress) { return progress.fetched_at.value_or(elected_at_); });
}

std::optional<MonotonicMs> Followers::last_contact(const Voter& voter) const {
    const auto found = replicas_.find(voter.key);
    return found == replicas_.end() ? std::nullopt : found->second.fetched_at;
}

bool Followers::hears_majority(const Context& context, const VoterSet& voters, MonotonicMs since) const {
    static constexpr MonotonicMs never{std::numeric_limits<std::int64_t>::min()};
    return majority(context, voters, since, never, [](const Progress& progress) {
               return has_recovered(progress) ? progress.fetched_at.value_or(never) : never;
           }) >= since;
}

bool Followers::is_caught_up(const ReplicaKey& replica, Now now) const {
    const auto found = replicas_.find(replica);
    return found != replicas_.end() && has_recovered(found->second) &&
           now.wall - found->second.last_fetch < caught_up_within_ms;
}

std::vector<ReplicaKey> Followers::successors(const Context& context) const {
    std::vector<std::pair<Offset, ReplicaKey>> voters;
    for (const auto& [id, voter] : context.voters().voters()) {
        if (id == context.self().id) continue;
        const auto found = replicas_.find(voter.key);
        voters.emplace_back(found == replicas_.end() ? no_offset : found->second.durable_end, voter.key);
    }
    std::ranges::sort(voters, [](const auto& a, const auto& b) {
        return a.first != b.first ? a.first > b.first : a.second < b.second;
    });
    std::vector<ReplicaKey> keys;
    for (const auto& [end, key] : voters) keys.push_back(key);
    return keys;
}

void Followers::describe(const Context& context, protocol::DescribeQuorumResponse::PartitionData& partition,
                         Now now) const {
    const auto state_of = [](const ReplicaKey& key, const Progress& progress) {
        return protocol::DescribeQuorumResponse::ReplicaState{.replica_id = key.id,
                                                              .replica_directory_id = key.directory_id,
                                                              .log_end_offset = progress.durable_end,
                                                              .last_fetch_timestamp = progress.last_fetch,
                                                              .last_caught_up_timestamp = progress.last_caught_up};
    };
    for (const auto& [id, voter] : context.voters().voters()) {
        Progress progress;
        if (const auto found = replicas_.find(voter.key); found != replicas_.end()) progress = found->second;
        if (id == context.self().id)
            progress = {.durable_end = context.log().end(), .last_fetch = now.wall, .last_caught_up = now.wall};
        partition.current_voters.push_back(state_of(voter.key, progress));
    }
    for (const auto& [key, progress] : replicas_) {
        const bool is_gone = progress.fetched_at && now.monotonic - *progress.fetched_at >= observer_session_ms;
        if (!context.voters().contains(key) && !is_gone) partition.observers.push_back(state_of(key, progress));
    }
}

}  // namespace moldau::raft
