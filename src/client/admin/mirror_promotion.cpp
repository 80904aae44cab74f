// The operations that pause copies and make them writable.

#include <algorithm>

#include <moldau/base/plural.h>
#include <moldau/client/admin/mirror_comparison.h>

#include "mirror_steps.h"

namespace moldau::client {

using metadata::MirrorState;
using runtime::Task;

namespace {

/// A switch leaves no side writable until the copies have caught up, so it begins only near the end.
constexpr std::int64_t max_lag_for_switch_ms = 5000;

/// Returns a rule by which topics in the state `from` take the state `to`, and those in `kept` stay.
NextMirrorState mirror_transition(MirrorState from, MirrorState to, std::vector<MirrorState> kept = {}) {
    return [=](const MirroredTopic& topic) -> std::optional<MirrorState> {
        if (topic.state == from || topic.state == to) return to;
        return std::ranges::count(kept, topic.state) > 0 ? std::optional(topic.state) : std::nullopt;
    };
}

std::optional<MirrorState> unfrozen_state(const MirroredTopic& topic) {
    if (topic.state != MirrorState::frozen) return topic.state;
    return topic.was_writable ? MirrorState::promoted : MirrorState::none;
}

MirrorOperation with_mirror_topics(MirrorOperation operation, const MirrorOverview& overview,
                                   const std::function<bool(MirrorState)>& is_wanted) {
    std::erase_if(operation.topics,
                  [&](const std::string& name) { return !is_wanted(mirrored_topic(overview, name).state); });
    return operation;
}

MirrorOperation without_promoted(const MirrorOperation& operation, const MirrorOverview& overview) {
    return with_mirror_topics(operation, overview, [](MirrorState state) { return state != MirrorState::promoted; });
}

/// Fails for a topic that does not follow its source, and will not by itself.
Outcome<> check_following(const MirrorOverview& overview, const std::vector<std::string>& topics) {
    for (const std::string& name : topics)
        if (const MirroredTopic& topic = mirrored_topic(overview, name); topic.state != MirrorState::mirroring)
            return wrong_mirror_state(name, topic);
    return check_none_stopped(overview, topics);
}

std::string reason_not_caught_up(const MirrorPartition& partition) {
    if (std::string reason = reason_not_copying(partition); !reason.empty()) return reason;
    if (const std::int64_t lag = partition.lag_records().value_or(0); lag > 0)
        return fmt::format("it is {} behind the source", counted(lag, "record"));
    return reason_not_settled(partition);
}

/// The source's log end counts, because its high watermark may be below records that were acknowledged with acks=1.
MirrorStep compare_with_source_ends(const MirrorOperation& operation, const MirrorOverview& overview) {
    CLI_CO_TRY(source, co_await fetch_source_ends(operation.session, operation.mirror));
    for (const std::string& name : operation.topics) {
        const MirroredTopic& topic = mirrored_topic(overview, name);
        const std::vector<Offset>& ends = source.topics[name].log_ends;
        if (ends.size() != topic.partitions.size()) {
            CLI_CO_CHECK(co_await synchronize_mirror(operation.session, operation.mirror));
            co_return fmt::format("topic '{}' has {} at the source", name, counted(ends.size(), "partition"));
        }
        for (std::int32_t index = 0; std::cmp_less(index, ends.size()); ++index) {
            const Offset end = ends[static_cast<std::size_t>(index)];
            const Offset own_end = topic.find(index)->high_watermark;
            if (end == no_offset)
                co_return fmt::format("{}-{}: its leader at the source has not responded", name, index);
            if (end != own_end)
                co_return fmt::format("{}-{} ends at offset {} here and at {} at the source, whose producers must stop",
                                      name, index, own_end, end);
        }
    }
    co_return "";
}

MirrorStep promote_once(const MirrorOperation& all, const MirrorOverview& overview,
                        std::vector<std::string>& active_groups) {
    const MirrorOperation operation = without_promoted(all, overview);
    if (operation.topics.empty()) co_return "";
    CLI_CO_CHECK(check_following(overview, operation.topics));
    if (std::string reason = first_partition_reason(overview, operation.topics, reason_not_caught_up); !reason.empty())
        co_return reason;
    CLI_CO_TRY(before, co_await compare_with_source_ends(operation, overview));
    if (!before.empty()) co_return before;
    CLI_CO_TRY(comparison, co_await compare_with_source(operation, RecordScope::doubtful));
    CLI_CO_CHECK(check_no_loss(operation, comparison.differences, {}));
    if (const auto passing = std::ranges::find_if(comparison.differences, passes_by_itself);
        passing != comparison.differences.end())
        co_return passing->to_text();
    active_groups = std::move(comparison.active_groups);
    CLI_CO_TRY(after, co_await compare_with_source_ends(operation, overview));
    if (!after.empty()) co_return after;
    co_return co_await change_mirror_states(operation, overview,
                                            mirror_transition(MirrorState::mirroring, MirrorState::promoted));
}

/// Checks that `back` leads to the topics that `operation` copies. Ids tell, because two clusters may share theirs.
Task<Outcome<>> check_switch_partners(const MirrorOperation& operation, const MirrorOperation& back,
                                      const MirrorOverview& overview) {
    CLI_CO_CHECK(co_await back.session.refresh(operation.topics));
    for (const std::string& name : operation.topics) {
        const TopicInfo* source = back.session.topic(name);
        if (source == nullptr || source->id != mirrored_topic(overview, name).source_id)
            co_return failed(FailureKind::invalid,
                             fmt::format("the other cluster does not have the source of topic '{}'", name));
    }
    co_return Outcome<>();
}

/// A switch that is repeated finds the source of its promoted topics read-only. Otherwise a drill or a failover has
/// promoted them, and the source's records would count as diverged.
Task<Outcome<>> check_one_writer(const MirrorOperation& operation, const MirrorOperation& back,
                                 const MirrorOverview& overview) {
    CLI_CO_TRY(theirs, co_await fetch_mirrors(back.session));
    for (const std::string& name : operation.topics)
        if (mirrored_topic(overview, name).state == MirrorState::promoted &&
            !is_read_only(mirrored_topic(theirs, name).state))
            co_return failed(
                FailureKind::other,
                fmt::format("topic '{}' is writable in both clusters. Run 'moldau mirror attach' and 'moldau mirror "
                            "restore' first: here after a failover test, or at the source after a real failover",
                            name));
    co_return Outcome<>();
}

MirrorStep await_switch_start(const MirrorOperation& operation, const MirrorOperation& back,
                              const MirrorOverview& overview) {
    const auto copies = without_promoted(operation, overview);
    CLI_CO_CHECK(check_following(overview, copies.topics));
    std::string reason = first_partition_reason(overview, copies.topics, [](const MirrorPartition& partition) {
        const bool is_far =
            partition.phase == protocol::MirrorPhase::copying && partition.lag_ms > max_lag_for_switch_ms;
        return is_far ? fmt::format("it is {} s behind the source", partition.lag_ms / 1000)
                      : reason_not_copying(partition);
    });
    if (!reason.empty()) co_return reason;
    CLI_CO_CHECK(co_await check_switch_partners(operation, back, overview));
    if (copies.topics.size() < operation.topics.size())
        CLI_CO_CHECK(co_await check_one_writer(operation, back, overview));
    if (copies.topics.empty()) co_return "";
    CLI_CO_TRY(comparison, co_await compare_with_source(copies, RecordScope::doubtful));
    // The source will follow this cluster's log start.
    for (MirrorDifference& note : comparison.notes)
        if (note.kind == round_problems::expired) {
            note.message += ". After the switch the source would delete them too";
            comparison.differences.push_back(std::move(note));
        }
    CLI_CO_CHECK(check_no_loss(copies, comparison.differences, {}));
    // The freeze ends only the differences that the source's producers cause.
    for (const MirrorDifference& difference : comparison.differences)
        if (passes_by_itself(difference) && !is_of_kind(difference, {log_differences::lag, round_problems::incomplete}))
            co_return difference.to_text();
    co_return "";
}

MirrorStep await_frozen_logs(const MirrorOperation& back, const MirrorOverview& overview) {
    const auto frozen = with_mirror_topics(back, overview, [](MirrorState state) { return !is_copy(state); });
    for (const std::string& name : frozen.topics)
        if (mirrored_topic(overview, name).state != MirrorState::frozen)
            co_return fmt::format("topic '{}' is not frozen yet", name);
    const std::string reason = first_partition_reason(overview, frozen.topics, reason_not_settled);
    co_return reason.empty() ? "" : "at the source, " + reason;
}

}  // namespace

Task<Outcome<>> pause_copies(MirrorOperation operation) {
    co_return co_await reach_mirror_states(operation, mirror_transition(MirrorState::mirroring, MirrorState::paused));
}

Task<Outcome<>> resume_copies(MirrorOperation operation) {
    co_return co_await reach_mirror_states(operation, mirror_transition(MirrorState::paused, MirrorState::mirroring));
}

Task<Outcome<std::vector<std::string>>> promote_copies(MirrorOperation operation) {
    std::vector<std::string> active_groups;
    CLI_CO_CHECK(co_await repeat_mirror_step(
        operation, [&](const MirrorOverview& overview) { return promote_once(operation, overview, active_groups); }));
    CLI_CO_CHECK(
        co_await reach_mirror_states(operation, mirror_transition(MirrorState::promoted, MirrorState::promoted)));
    co_return active_groups;
}

Task<Outcome<>> fail_over(MirrorOperation operation) {
    co_return co_await reach_mirror_states(operation, [](const MirroredTopic& topic) -> std::optional<MirrorState> {
        if (topic.state == MirrorState::mirroring || topic.state == MirrorState::promoted) return MirrorState::promoted;
        if (topic.state == MirrorState::frozen || topic.state == MirrorState::none) return unfrozen_state(topic);
        return is_copy(topic.state) ? std::optional(MirrorState::mirroring) : std::nullopt;
    });
}

Task<Outcome<>> switch_roles(MirrorOperation operation, MirrorOperation back) {
    CLI_CO_CHECK(co_await repeat_mirror_step(
        operation, [&](const MirrorOverview& overview) { return await_switch_start(operation, back, overview); }));
    CLI_CO_CHECK(co_await reach_mirror_states(back, [](const MirroredTopic& topic) {
        return std::optional(is_copy(topic.state) ? topic.state : MirrorState::frozen);
    }));
    CLI_CO_CHECK(co_await repeat_mirror_step(
        back, [&back](const MirrorOverview& overview) { return await_frozen_logs(back, overview); }));
    CLI_CO_CHECK(co_await promote_copies(operation));
    co_return co_await attach_topics(back);
}

Task<Outcome<bool>> has_frozen_topics(MirrorOperation back) {
    CLI_CO_TRY(overview, co_await fetch_mirrors(back.session));
    co_return !with_mirror_topics(back, overview, [](MirrorState state) {
        return state == MirrorState::frozen;
    }).topics.empty();
}

Task<Outcome<>> cancel_switch(MirrorOperation operation, MirrorOperation back) {
    // The controller promotes no paused topic, so after this step none becomes writable by a late request.
    CLI_CO_CHECK(co_await reach_mirror_states(
        operation, mirror_transition(MirrorState::mirroring, MirrorState::paused, {MirrorState::promoted})));
    // NOLINTNEXTLINE(*-capturing-lambda-coroutines): the lambda outlives the awaited call.
    const auto keep_paused = [&](const MirrorOverview& overview) -> MirrorStep {
        CLI_CO_CHECK(co_await check_switch_partners(operation, back, overview));
        const auto paused = without_promoted(operation, overview);
        CLI_CO_TRY(awaited, co_await change_mirror_states(
                                paused, overview, mirror_transition(MirrorState::mirroring, MirrorState::paused)));
        if (awaited.empty()) back.topics = paused.topics;
        co_return awaited;
    };
    CLI_CO_CHECK(co_await repeat_mirror_step(operation, keep_paused));
    CLI_CO_CHECK(co_await reach_mirror_states(back, unfrozen_state));
    operation.topics = back.topics;
    co_return co_await resume_copies(operation);
}

}  // namespace moldau::client
