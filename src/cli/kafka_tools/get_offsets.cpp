// kafka-get-offsets.

#include <ranges>

#include <moldau/base/number.h>
#include <moldau/client/offsets.h>

#include "arguments/values.h"
#include "kafka_tools/kafka_text.h"
#include "kafka_tools/tools.h"
#include "topics/selection.h"
#include "topics/topic_pattern.h"

namespace moldau::cli {
namespace {

/// A number is in milliseconds, however small.
Result<Timestamp> parse_tool_time(const std::string& text) {
    if (const auto known = parse_known_offset(text)) return Timestamp(static_cast<std::int64_t>(*known));
    if (const auto ms = parse_number<std::int64_t>(text)) return Timestamp(*ms);
    return fail(Errc::invalid,
                fmt::format("--time: '{}' is not earliest, latest, max-timestamp or milliseconds since 1970", text));
}

Result<> take_partition_filters(ToolFlags& flags, OffsetsTool& asked) {
    if (const auto text = flags.take_one({"--topic-partitions"})) {
        if (flags.has({"--topic", "--partitions"}))
            return fail(Errc::invalid, "--topic-partitions excludes --topic and --partitions");
        MOLDAU_TRY(filters, parse_partition_filters(*text));
        asked.filters = std::move(filters);
        return {};
    }
    MOLDAU_TRY(topics, parse_topics(flags.take_one({"--topic"}).value_or(".*")));
    for (const std::string& topic : topics) asked.filters.push_back({topic, {}});
    const std::string list = flags.take_one({"--partitions"}).value_or("");
    for (const auto& part : std::views::split(list, ',')) {
        const auto index = parse_number<std::int32_t>(std::string_view(part));
        if (!index) return fail(Errc::invalid, fmt::format("--partitions: '{}' is not a list such as 0,2", list));
        asked.partitions.insert(*index);
    }
    return {};
}

/// Skips a filter that matches nothing, as Kafka's tool does.
runtime::Task<Outcome<TopicPartitionSet>> find_tool_partitions(Session& session, const OffsetsTool& asked) {
    TopicPartitionSet partitions;
    for (const PartitionFilter& filter : asked.filters) {
        const std::vector filters{filter};
        const auto found = co_await find_partitions(session, filters, InternalTopics::included);
        if (!found && found.error().code != FailureKind::not_found) co_return std::unexpected(found.error());
        for (const TopicPartition& name : found.value_or(TopicPartitionSet()))
            if ((asked.partitions.empty() || asked.partitions.contains(name.partition)) &&
                !(asked.exclude_internal && session.topic(name.topic)->internal))
                partitions.insert(name);
    }
    if (partitions.empty()) co_return failed(FailureKind::not_found, "no partition matches the filters");
    CLI_CO_CHECK(co_await session.refresh(topics_of(partitions)));
    co_return partitions;
}

}  // namespace

Result<Plan> parse_offsets_tool(const Words& arguments) {
    ToolFlags flags(arguments, {"--exclude-internal-topics"});
    OffsetsTool asked;
    MOLDAU_CHECK(take_partition_filters(flags, asked));
    MOLDAU_TRY(time, parse_tool_time(flags.take_one({"--time"}).value_or("latest")));
    asked.time = time;
    asked.exclude_internal = flags.take_switch("--exclude-internal-topics");
    flags.respell("--broker-list", "--bootstrap-server");  // its name before Kafka 4.0
    return flags.finish_plan(ToolCommand(std::move(asked)));
}

ToolTask run_tool(const Context& context, const OffsetsTool& asked) {
    CLI_CO_TRY(partitions, co_await find_tool_partitions(context.session, asked));
    std::erase_if(partitions, [&context](const TopicPartition& name) {
        if (context.session.leader_of(name.topic, name.partition) != no_node) return false;
        context.note("moldau: skipped {}, which has no leader", to_text(name));
        return true;
    });
    Outage outage(context.world.shard, context.notices());
    CLI_CO_TRY(offsets, co_await list_offsets(context.session, partitions, asked.time, false, outage));
    // Kafka's tool sorts by this text, so partition 10 comes before partition 2.
    std::map<std::string, std::string> lines;
    for (const auto& [name, offset] : offsets)
        if (offset != no_offset)
            lines[kafka_name_of(name)] = fmt::format("{}:{}:{}\n", name.topic, name.partition, offset);
    context.print(fmt::to_string(fmt::join(std::views::values(lines), "")));
    co_return Outcome<>();
}

}  // namespace moldau::cli
