#include <moldau/client/offsets.h>

#include "../commands.h"
#include "output/flat_list.h"
#include "topics/moments.h"
#include "topics/selection.h"

namespace moldau::cli {

using runtime::Task;

namespace {

std::optional<std::int64_t> value_of(Offset offset) {
    return offset == no_offset ? std::nullopt : std::optional(offset.value());
}

/// A column of offsets with its title for people and for programs.
struct OffsetColumn {
    std::string title;
    std::string_view key;
    Timestamp time;
};

std::vector<OffsetColumn> columns_of(const Context& context, const TopicOffsets& asked) {
    if (!asked.at)
        return {{"LOG START", "log_start_offset", earliest_offset}, {"LOG END", "log_end_offset", latest_offset}};
    const auto* known = std::get_if<KnownOffset>(&*asked.at);
    return {{"OFFSET", "offset",
             known != nullptr ? Timestamp(static_cast<std::int64_t>(*known))
                              : resolve_and_print(context, std::get<Moment>(*asked.at))}};
}

Task<Outcome<TopicPartitionSet>> partitions_to_show(const Context& context, const TopicOffsets& asked) {
    const InternalTopics internal = asked.exclude_internal ? InternalTopics::excluded : InternalTopics::included;
    CLI_CO_TRY(partitions, co_await find_partitions(context.session, asked.filters, internal));
    if (!asked.partitions.empty())
        std::erase_if(partitions, [&](const TopicPartition& each) {
            return std::ranges::find(asked.partitions, each.partition) == asked.partitions.end();
        });
    if (partitions.empty() && !asked.partitions.empty())
        co_return failed(FailureKind::not_found, fmt::format("no topic has partition {}", joined(asked.partitions)));
    co_return partitions;
}

}  // namespace

CommandTask run_command(const Context& context, const TopicOffsets& asked) {
    CLI_CO_TRY(partitions, co_await partitions_to_show(context, asked));
    ExitCode code = ExitCode::ok;
    // The others are shown all the same.
    std::erase_if(partitions, [&](const TopicPartition& partition) {
        if (context.session.leader_of(partition.topic, partition.partition) != no_node) return false;
        code = first_failure(code, context.report({FailureKind::other, to_text(partition) + " has no leader"}));
        return true;
    });

    Outage outage(context.world.shard, context.notices());
    const auto columns = columns_of(context, asked);
    std::vector<PartitionOffsets> offsets;
    std::vector<FlatList::Field> fields{{"TOPIC", "topic"}, {"PARTITION", "partition", Align::right}};
    for (const auto& column : columns) {
        CLI_CO_TRY(found, co_await list_offsets(context.session, partitions, column.time, false, outage));
        offsets.push_back(std::move(found));
        fields.push_back({column.title, std::string(column.key), Align::right});
    }

    FlatList list(std::move(fields));
    for (const TopicPartition& partition : partitions) {
        std::vector<FlatList::Cell> cells{partition.topic, partition.partition};
        for (PartitionOffsets& column : offsets) cells.emplace_back(value_of(column[partition]));
        list.add(cells);
    }
    if (list.empty() && code == ExitCode::ok) context.note("moldau: there are no topics");
    context.print(list.text(context.json()));
    co_return code;
}

}  // namespace moldau::cli
