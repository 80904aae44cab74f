#include <moldau/base/json.h>
#include <moldau/client/group_client.h>

#include "../commands.h"

namespace moldau::cli {

using runtime::Task;

namespace {

/// Those that are named, and of topics alone those that the group has offsets of: also of topics that are gone.
Task<Outcome<TopicPartitionSet>> partitions_to_forget(GroupClient& groups, const GroupDeleteOffsets& asked) {
    CLI_CO_TRY(committed, co_await groups.committed(asked.group));
    TopicPartitionSet partitions;
    for (const auto& [topic, indexes] : asked.topics) {
        for (const std::int32_t index : indexes) partitions.insert({topic, index});
        if (!indexes.empty()) continue;
        const std::size_t before = partitions.size();
        for (const auto& [partition, offset] : committed)
            if (partition.topic == topic) partitions.insert(partition);
        if (partitions.size() == before)
            co_return failed(FailureKind::not_found,
                             fmt::format("group '{}' has no offsets of topic '{}'; 'moldau group describe' shows what "
                                         "it has",
                                         asked.group, topic));
    }
    co_return partitions;
}

/// A share group keeps or loses the state of a topic as a whole.
Task<Outcome<PartitionErrors>> delete_of_share_group(GroupClient& groups, const GroupDeleteOffsets& asked) {
    CLI_CO_TRY(offsets, co_await groups.share_offsets(asked.group));
    TopicPartitionSet partitions;
    for (const auto& [topic, indexes] : asked.topics) {
        if (!indexes.empty())
            co_return failed(FailureKind::invalid,
                             fmt::format("'{}' is a share group, whose offsets are deleted by topic: "
                                         "name '{}' without partitions",
                                         asked.group, topic));
        const std::size_t before = partitions.size();
        for (const TopicPartition& partition : offsets.partitions)
            if (partition.topic == topic) partitions.insert(partition);
        if (partitions.size() == before)
            co_return failed(FailureKind::not_found,
                             fmt::format("share group '{}' has no offsets of topic '{}'", asked.group, topic));
    }
    co_return co_await groups.delete_share_offsets(asked.group, std::move(partitions));
}

Task<Outcome<PartitionErrors>> delete_of_any_group(GroupClient& groups, const GroupDeleteOffsets& asked) {
    CLI_CO_TRY(share_group, co_await groups.describe_share_group(asked.group));
    if (share_group) co_return co_await delete_of_share_group(groups, asked);
    CLI_CO_TRY(partitions, co_await partitions_to_forget(groups, asked));
    co_return co_await groups.delete_offsets(asked.group, std::move(partitions));
}

}  // namespace

CommandTask run_command(const Context& context, const GroupDeleteOffsets& asked) {
    GroupClient groups(context.session, context.notices());
    const auto deleted = co_await delete_of_any_group(groups, asked);
    if (!deleted) co_return context.report(deleted.error());

    ExitCode code = ExitCode::ok;
    Json json;
    json.begin_array();
    for (const auto& [partition, error] : *deleted) {
        if (error != protocol::ErrorCode::none) {
            code = first_failure(code, context.report(failure_of(error, to_text(partition))));
        } else if (context.json()) {
            json.begin_object()
                .field("group", asked.group)
                .field("topic", partition.topic)
                .field("partition", partition.partition)
                .field("deleted", true)
                .end_object();
        } else {
            context.print(
                fmt::format("Deleted the offset of partition {} of topic {}.\n", partition.partition, partition.topic));
        }
    }
    if (context.json()) context.print(json.end_array().take() + "\n");
    co_return code;
}

}  // namespace moldau::cli
