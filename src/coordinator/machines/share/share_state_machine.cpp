// Decides on requests for the state of share partitions, and on the upkeep of its log.

#include <algorithm>

#include <moldau/base/assert.h>
#include <moldau/coordinator/share_state_machine.h>

namespace moldau::coordinator {

using protocol::ErrorCode;
using share::StateRequest;
using share::StateResult;
using StateKind = StateRequest::Kind;

StateResult ShareStateMachine::check(const StateRequest& request, const Stored* stored, const Context& context) {
    const auto invalid = [](std::string_view why) {
        return StateResult{.error = ErrorCode::invalid_request, .message = why};
    };
    const bool has_leader = request.kind == StateKind::read || request.kind == StateKind::write;
    const bool has_state_epoch = request.kind == StateKind::initialize || request.kind == StateKind::write;
    if (request.key.partition < PartitionIndex(0)) return invalid("The partition cannot be negative.");
    if (has_leader && request.leader_epoch < LeaderEpoch(0)) return invalid("The leader epoch cannot be negative.");
    if (has_state_epoch && request.state_epoch < 0) return invalid("The state epoch cannot be negative.");
    if (request.start < no_offset || !std::ranges::all_of(request.ranges, &share::StateRange::is_valid))
        return invalid("The start offset or a state batch is invalid.");
    if (has_leader && stored == nullptr) return invalid("The share partition is not initialized.");
    if (has_leader && request.leader_epoch < stored->leader_epoch)
        return {.error = ErrorCode::fenced_leader_epoch, .message = "The partition has a newer leader."};
    // A writer with a higher epoch has read the state of a group that was deleted since.
    if (stored != nullptr && has_state_epoch &&
        (request.kind == StateKind::write ? request.state_epoch != stored->state_epoch
                                          : request.state_epoch < stored->state_epoch))
        return {.error = ErrorCode::fenced_state_epoch, .message = "The share partition was initialized again."};
    if (context.image->find_partition(request.key.topic, request.key.partition) == nullptr)
        return {.error = ErrorCode::unknown_topic_or_partition, .message = "The partition does not exist."};
    return {};
}

StateResult ShareStateMachine::decide(const StateRequest& request, const Stored* stored, Timestamp now,
                                      std::vector<Record>& records) const {
    switch (request.kind) {
        case StateKind::initialize:
            records.push_back(
                snapshot_record(request.key, {.snapshot_epoch = stored == nullptr ? 0 : stored->snapshot_epoch + 1,
                                              .state_epoch = request.state_epoch,
                                              .leader_epoch = LeaderEpoch(0),
                                              .start = request.start,
                                              .finished = request.start == no_offset ? share::unknown_count : 0,
                                              .created_at = now,
                                              .written_at = now}));
            return {};
        case StateKind::read:
            // The stored epoch fences the former leader.
            if (request.leader_epoch > stored->leader_epoch)
                records.push_back(update_record(request.key, *stored,
                                                {request.leader_epoch, stored->start, stored->finished, {}}, now));
            return {.state_epoch = stored->state_epoch, .start = stored->start, .ranges = stored->ranges.list()};
        case StateKind::write: {
            // A write that timed out may arrive after later ones.
            std::int32_t finished = request.start < stored->start ? stored->finished : request.finished;
            if (request.start == stored->start) finished = std::max(finished, stored->finished);
            const Update update{request.leader_epoch, std::max(request.start, stored->start), finished, request.ranges};
            records.push_back(update_record(request.key, *stored, update, now));
            return {};
        }
        case StateKind::remove:
            if (stored != nullptr) records.push_back(tombstone_record(request.key));
            return {};
        case StateKind::summarize:
            break;
    }
    if (stored == nullptr) return {.start = no_offset};
    return {.state_epoch = stored->state_epoch,
            .leader_epoch = stored->leader_epoch,
            .start = stored->start,
            .finished = stored->finished};
}

void ShareStateMachine::handle(Ticket ticket, const StateRequest& request, const Caller& /*caller*/,
                               const Context& context, ShareStateOutput& out) {
    const auto found = states_.find(request.key);
    const Stored* stored = found == states_.end() ? nullptr : &found->second;
    out.must_be_current = request.kind != StateRequest::Kind::summarize;
    StateResult result = check(request, stored, context);
    if (result.error == ErrorCode::none) result = decide(request, stored, context.wall_time, out.records);
    out.answer(ticket, std::move(result));
}

// Upkeep

Offset ShareStateMachine::prune_offset() const {
    Offset oldest = log_end_;
    for (const auto& [key, stored] : states_) oldest = std::min(oldest, stored.snapshot_offset);
    return oldest;
}

void ShareStateMachine::handle(Ticket ticket, const FindPruneOffset& /*request*/, const Caller& /*caller*/,
                               const Context& /*context*/, ShareStateOutput& out) {
    out.answer(ticket, prune_offset());
}

void ShareStateMachine::on_loaded(const Context& context, ShareStateOutput& /*out*/) {
    next_upkeep_ms_ = context.now_ms + options_.cold_snapshot_interval_ms;
}

void ShareStateMachine::tick(const Context& context, ShareStateOutput& out) {
    if (context.now_ms < next_upkeep_ms_) return;
    next_upkeep_ms_ = context.now_ms + options_.cold_snapshot_interval_ms;
    out.is_atomic = false;
    // A log of current snapshots alone cannot become shorter, so an idle coordinator writes nothing.
    const bool has_waste = log_end_ - prune_offset() > std::ssize(states_);
    for (const auto& [key, stored] : states_) {
        if (context.image->find_topic(key.topic) == nullptr) {
            out.records.push_back(tombstone_record(key));
        } else if (has_waste && context.wall_time - stored.written_at >= options_.cold_snapshot_interval_ms) {
            Stored next = stored;
            ++next.snapshot_epoch;
            next.written_at = context.wall_time;
            out.records.push_back(snapshot_record(key, next));
        }
    }
}

std::vector<ShareStatus> ShareStateMachine::statuses(const std::optional<share::ShareKey>& after,
                                                     std::size_t most) const {
    std::vector<ShareStatus> statuses;
    for (auto each = after ? states_.upper_bound(*after) : states_.begin();
         each != states_.end() && statuses.size() < most; ++each)
        statuses.push_back({each->first, each->second.start, each->second.finished});
    return statuses;
}

void ShareStateMachine::check_invariants() const {
    for (const auto& [key, stored] : states_) {
        MOLDAU_ASSERT(stored.snapshot_offset + stored.updates < log_end_);
        stored.ranges.check_invariants(stored.start);
    }
}

}  // namespace moldau::coordinator
