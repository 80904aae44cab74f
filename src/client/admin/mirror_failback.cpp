// The operations that make a former source follow its promoted copy.

#include <algorithm>

#include <moldau/client/group_client.h>
#include <moldau/metadata/topic_name.h>

#include "mirror_steps.h"

namespace moldau::client {

using metadata::MirrorState;
using protocol::MirrorPhase;
using runtime::Task;

namespace {

MirrorStep check_attached(const MirrorOperation& operation) {
    CLI_CO_TRY(round, co_await synchronize_mirror(operation.session, operation.mirror));
    for (const RoundProblem& problem : round.problems) {
        if (problem.kind == round_problems::round) co_return problem.to_text();
        const bool is_selected = std::ranges::count(operation.topics, problem.subject) > 0;
        // The broker that runs the rounds may not know of the attachment yet.
        if (is_selected && (problem.kind == round_problems::conflict || problem.kind == round_problems::source_ahead))
            co_return problem.to_text();
        if (is_selected && problem.kind == round_problems::topic)
            co_return failed(FailureKind::other,
                             problem.to_text() + ". It is read-only; 'moldau mirror failover' makes it writable again");
    }
    co_return "";
}

MirrorStep collect_diverged_tails(const MirrorOperation& operation, const MirrorOverview& overview,
                                  DivergedTails& tails) {
    tails.clear();
    std::vector<std::string> compared;
    for (const std::string& name : operation.topics) {
        const MirroredTopic& topic = mirrored_topic(overview, name);
        if (topic.state == MirrorState::restoring) continue;
        if (topic.state != MirrorState::mirroring) co_return wrong_mirror_state(name, topic);
        compared.push_back(name);
        for (std::int32_t index = 0; std::cmp_less(index, topic.partitions.size()); ++index)
            if (const MirrorPartition* partition = topic.find(index);
                partition != nullptr && partition->phase == MirrorPhase::diverged)
                tails[{name, index}] = {partition->common_end, partition->log_end};
    }
    co_return first_partition_reason(overview, compared, [](const MirrorPartition& partition) {
        return partition.needs_operator() ? "" : reason_not_copying(partition);
    });
}

Task<Outcome<OffsetInTail>> offsets_in_tails(GroupClient& groups, const ListedGroup& group,
                                             const DivergedTails& tails) {
    OffsetInTail found{group.id, group.type == "share"};
    PartitionOffsets offsets;
    if (found.is_share_group) {
        CLI_CO_TRY(shared, co_await groups.share_offsets(group.id));
        offsets = std::move(shared.starts);
    } else {
        CLI_CO_TRY(committed, co_await groups.committed(group.id));
        offsets = std::move(committed);
    }
    for (const auto& [name, offset] : offsets) {
        const auto tail = tails.find(name);
        if (tail == tails.end()) continue;
        // A member may have read further than it has committed.
        found.has_members = group.state != "Empty" && group.state != "Dead";
        if (offset > tail->second.first) found.lowered[name] = tail->second.first;
    }
    co_return found;
}

/// Returns the leader epochs of the coordinators. Fails if one is away.
Task<Outcome<std::vector<LeaderEpoch>>> fetch_coordinator_epochs(Session& session) {
    const std::string name(metadata::consumer_offsets_topic);
    CLI_CO_CHECK(co_await session.refresh(std::vector{name}));
    std::vector<LeaderEpoch> epochs;
    if (const TopicInfo* topic = session.topic(name))
        for (const auto& [index, partition] : topic->partitions) {
            if (partition.leader == no_node)
                co_return std::unexpected(failure_of(protocol::ErrorCode::coordinator_not_available, "the groups"));
            epochs.push_back(partition.leader_epoch);
        }
    co_return epochs;
}

/// A plain list lacks the groups whose coordinator is away or moves meanwhile.
Task<Outcome<std::vector<ListedGroup>>> list_all_groups(Session& session, GroupClient& groups) {
    CLI_CO_TRY(before, co_await fetch_coordinator_epochs(session));
    CLI_CO_TRY(listed, co_await groups.list({}, {}));
    CLI_CO_TRY(after, co_await fetch_coordinator_epochs(session));
    if (before != after) co_return std::unexpected(failure_of(protocol::ErrorCode::not_coordinator, "the groups"));
    co_return listed;
}

MirrorStep lower_group_offsets(Session& session, const DivergedTails& tails) {
    CLI_CO_TRY(found, co_await find_groups_in_tails(session, tails));
    for (const OffsetInTail& each : found)
        if (each.has_members)
            co_return failed(FailureKind::other,
                             fmt::format("group '{}' reads a diverged partition; stop its members first", each.group));
    GroupClient groups(session, [](const std::string&) {});
    for (const OffsetInTail& each : found) {
        CLI_CO_TRY(errors, co_await (each.is_share_group ? groups.alter_share_offsets(each.group, each.lowered)
                                                         : groups.commit(each.group, {}, each.lowered)));
        for (const auto& [name, error] : errors)
            if (error != protocol::ErrorCode::none)
                co_return std::unexpected(failure_of(error, fmt::format("group '{}', {}", each.group, to_text(name))));
    }
    co_return "";
}

MirrorStep restore_once(const MirrorOperation& operation, const MirrorOverview& overview) {
    DivergedTails tails;
    CLI_CO_TRY(uncompared, co_await collect_diverged_tails(operation, overview, tails));
    if (!uncompared.empty()) co_return uncompared;
    MirrorOperation changed = operation;
    changed.topics.clear();
    if (!tails.empty()) {
        CLI_CO_CHECK(co_await lower_group_offsets(operation.session, tails));
        for (const auto& [name, tail] : tails)
            if (changed.topics.empty() || changed.topics.back() != name.topic) changed.topics.push_back(name.topic);
        co_return co_await change_mirror_states(changed, overview,
                                                [](const MirroredTopic&) { return MirrorState::restoring; });
    }
    for (const std::string& name : operation.topics)
        if (mirrored_topic(overview, name).state == MirrorState::restoring) changed.topics.push_back(name);
    if (changed.topics.empty()) co_return "";
    std::string reason = first_partition_reason(overview, changed.topics, [](const MirrorPartition& partition) {
        const bool is_unconfirmed =
            partition.phase == MirrorPhase::copying && partition.replicated_end < partition.high_watermark;
        return is_unconfirmed ? "its followers have not removed the diverged records yet"
                              : reason_not_copying(partition);
    });
    if (!reason.empty()) co_return reason;
    co_return co_await change_mirror_states(changed, overview,
                                            [](const MirroredTopic&) { return MirrorState::mirroring; });
}

}  // namespace

Task<Outcome<>> attach_topics(MirrorOperation operation) {
    CLI_CO_CHECK(co_await reach_mirror_states(operation, [](const MirroredTopic& topic) {
        return std::optional(is_copy(topic.state) ? topic.state : MirrorState::mirroring);
    }));
    co_return co_await repeat_mirror_step(operation,
                                          [&operation](const MirrorOverview&) { return check_attached(operation); });
}

Task<Outcome<DivergedTails>> find_diverged_tails(MirrorOperation operation) {
    DivergedTails tails;
    CLI_CO_CHECK(co_await repeat_mirror_step(
        operation, [&](const MirrorOverview& overview) { return collect_diverged_tails(operation, overview, tails); }));
    co_return tails;
}

Task<Outcome<std::vector<OffsetInTail>>> find_groups_in_tails(Session& session, DivergedTails tails) {
    std::vector<OffsetInTail> found;
    if (tails.empty()) co_return found;
    GroupClient groups(session, [](const std::string&) {});
    CLI_CO_TRY(listed, co_await list_all_groups(session, groups));
    for (const ListedGroup& group : listed) {
        CLI_CO_TRY(offsets, co_await offsets_in_tails(groups, group, tails));
        if (offsets.has_members || !offsets.lowered.empty()) found.push_back(std::move(offsets));
    }
    co_return found;
}

Task<Outcome<>> restore_copies(MirrorOperation operation) {
    co_return co_await repeat_mirror_step(
        operation, [&operation](const MirrorOverview& overview) { return restore_once(operation, overview); });
}

}  // namespace moldau::client
