#include <moldau/base/json.h>
#include <moldau/client/admin/partition_producers.h>

#include "../commands.h"
#include "arguments/times.h"
#include "output/table.h"
#include "topics/selection.h"

namespace moldau::cli {

namespace {

std::string number_or_dash(const auto& number) {
    return number ? fmt::format("{}", *number) : "-";
}

std::string producers_table(const std::vector<PartitionProducer>& producers) {
    Table table({{"PRODUCER", Align::right},
                 {"EPOCH", Align::right},
                 {"COORDINATOR EPOCH", Align::right},
                 {"LAST SEQUENCE", Align::right},
                 {"LAST TIME"},
                 {"TRANSACTION START", Align::right}});
    for (const PartitionProducer& each : producers)
        table.add({fmt::format("{}", each.id), std::to_string(each.epoch), number_or_dash(each.coordinator_epoch),
                   std::to_string(each.last_sequence),
                   each.last_timestamp == no_timestamp ? "-" : time_text(each.last_timestamp.value()),
                   number_or_dash(each.transaction_start)});
    return table.text();
}

std::string producers_json(const std::vector<PartitionProducer>& producers) {
    Json json;
    json.begin_array();
    for (const PartitionProducer& each : producers)
        json.begin_object()
            .field("producer_id", each.id.value())
            .field("producer_epoch", each.epoch)
            .field("coordinator_epoch", each.coordinator_epoch)
            .field("last_sequence", each.last_sequence)
            .field("last_timestamp", each.last_timestamp.value())
            .field("transaction_start_offset",
                   each.transaction_start ? std::optional(each.transaction_start->value()) : std::nullopt)
            .end_object();
    return json.end_array().take() + "\n";
}

}  // namespace

CommandTask txn_describe_producers(const Context& context, const TransactionProducers& asked) {
    const PartitionFilter filter{asked.topic, {{asked.partition, std::int64_t{asked.partition} + 1}}};
    auto partitions = co_await find_partitions(context.session, {filter}, InternalTopics::included);
    if (!partitions) co_return context.report(partitions.error());
    Outage outage(context.world.shard);
    outage.on_notice(context.notices());
    const auto found = co_await describe_producers(context.session, *partitions, asked.broker, outage);
    if (!found) co_return context.report(found.error());
    const std::vector<PartitionProducer>& producers = found->begin()->second;
    if (producers.empty())
        context.note("moldau: no idempotent or transactional producer has written to the partition lately");
    context.print(context.json() ? producers_json(producers) : producers_table(producers));
    co_return ExitCode::ok;
}

}  // namespace moldau::cli
