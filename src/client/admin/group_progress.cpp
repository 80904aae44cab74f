#include <moldau/client/admin/group_progress.h>
#include <moldau/client/offsets.h>

namespace moldau::client {

using protocol::ErrorCode;
using runtime::Task;

Task<Outcome<std::vector<LagRow>>> fetch_lag_rows(Session& session, GroupClient& groups, const GroupInfo& group,
                                                  IfOffline if_offline) {
    ShareOffsets of_shares;
    if (group.type == "share") {
        CLI_CO_TRY(found, co_await groups.share_offsets(group.id));
        of_shares = std::move(found);
    }
    std::map<TopicPartition, LeaderEpoch> epochs;
    CLI_CO_TRY(committed, co_await groups.committed(group.id, nullptr, &epochs));
    committed.merge(of_shares.starts);
    TopicPartitionSet partitions;
    for (const auto& [partition, offset] : committed) partitions.insert(partition);
    for (const MemberInfo& member : group.members)
        partitions.insert(member.partitions.begin(), member.partitions.end());
    PartitionOffsets ends;
    if (!partitions.empty()) {
        CLI_CO_CHECK(co_await session.refresh(topics_of(partitions)));
        std::erase_if(partitions, [&](const TopicPartition& partition) {
            return !session.has_partition(partition) ||
                   (if_offline == IfOffline::skip &&
                    session.leader_of(partition.topic, partition.partition) == no_node);
        });
        CLI_CO_TRY(found, co_await list_offsets(session, partitions, latest_offset, false, groups.outage()));
        ends = std::move(found);
    }
    std::vector<LagRow> rows = lag_rows(group, committed, ends);
    for (LagRow& row : rows) row.share_lag = value_at(of_shares.lags, row.partition);
    TopicPartitionSet lagging;
    for (LagRow& row : rows) {
        if (const auto epoch = epochs.find(row.partition); epoch != epochs.end()) row.leader_epoch = epoch->second;
        row.is_uncommitted = group.type != "share" && !row.committed && row.log_end;
        if (row.log_end && (row.is_uncommitted || row.offset_lag() > 0)) lagging.insert(row.partition);
    }
    if (lagging.empty()) co_return rows;
    CLI_CO_TRY(starts, co_await list_offsets(session, lagging, earliest_offset, false, groups.outage()));
    for (LagRow& row : rows) row.log_start = value_at(starts, row.partition);
    co_return rows;
}

Task<Outcome<>> drop_absent_partitions(Session& session, GroupInfo& group) {
    TopicPartitionSet partitions;
    for (const MemberInfo& member : group.members)
        partitions.insert(member.partitions.begin(), member.partitions.end());
    if (partitions.empty()) co_return Outcome<>();
    CLI_CO_CHECK(co_await session.refresh(topics_of(partitions)));
    for (MemberInfo& member : group.members)
        std::erase_if(member.partitions,
                      [&](const TopicPartition& partition) { return !session.has_partition(partition); });
    co_return Outcome<>();
}

Task<Outcome<PartitionOffsets>> fetch_group_offsets(GroupClient& groups, std::string group, bool is_share_group) {
    if (!is_share_group) co_return co_await groups.committed(std::move(group));
    CLI_CO_TRY(offsets, co_await groups.share_offsets(std::move(group)));
    co_return std::move(offsets.starts);
}

Task<Outcome<std::vector<ResetInput>>> fetch_reset_inputs(Session& session, const TopicPartitionSet& partitions,
                                                          const PartitionOffsets& committed,
                                                          std::optional<Timestamp> time, Outage& outage) {
    CLI_CO_TRY(starts, co_await list_offsets(session, partitions, earliest_offset, false, outage));
    CLI_CO_TRY(ends, co_await list_offsets(session, partitions, latest_offset, false, outage));
    PartitionOffsets at_time;
    if (time) {
        CLI_CO_TRY(found, co_await list_offsets(session, partitions, *time, false, outage));
        at_time = std::move(found);
    }
    std::vector<ResetInput> inputs;
    for (const TopicPartition& partition : partitions) {
        ResetInput& input = inputs.emplace_back();
        input.partition = partition;
        if (const auto found = committed.find(partition); found != committed.end()) input.committed = found->second;
        input.log_start = starts[partition];
        input.log_end = ends[partition];
        if (const auto found = at_time.find(partition); found != at_time.end()) input.at_time = found->second;
    }
    co_return inputs;
}

Task<Outcome<PartitionErrors>> set_group_offsets(GroupClient& groups, std::string group, bool is_share_group,
                                                 PartitionOffsets offsets) {
    auto change = is_share_group ? groups.alter_share_offsets(group, offsets) : groups.commit(group, {}, offsets);
    CLI_CO_TRY(errors, co_await std::move(change));
    for (const auto& [partition, error] : errors)
        if (error == ErrorCode::unknown_member_id || error == ErrorCode::rebalance_in_progress ||
            error == ErrorCode::illegal_generation)
            co_return failed(
                FailureKind::other,
                fmt::format("group '{}' has gained members meanwhile, so nothing was reset: stop its members first",
                            group));
    co_return errors;
}

}  // namespace moldau::client
