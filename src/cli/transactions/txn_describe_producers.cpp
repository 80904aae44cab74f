#include <moldau/client/admin/partition_producers.h>

#include "../commands.h"
#include "arguments/times.h"
#include "output/flat_list.h"
#include "topics/selection.h"

namespace moldau::cli {

namespace {

FlatList producers_list(const std::vector<PartitionProducer>& producers) {
    FlatList list({{"PRODUCER", "producer_id", Align::right},
                   {"EPOCH", "producer_epoch", Align::right},
                   {"COORDINATOR EPOCH", "coordinator_epoch", Align::right},
                   {"LAST SEQUENCE", "last_sequence", Align::right},
                   {"LAST TIME", "last_timestamp"},
                   {"TRANSACTION START", "transaction_start_offset", Align::right}});
    for (const PartitionProducer& each : producers)
        list.add({each.id.value(),
                  each.epoch,
                  each.coordinator_epoch,
                  each.last_sequence,
                  {each.last_timestamp.value(),
                   each.last_timestamp == no_timestamp ? "-" : time_text(each.last_timestamp.value())},
                  each.transaction_start ? std::optional(each.transaction_start->value()) : std::nullopt});
    return list;
}

}  // namespace

CommandTask run_command(const Context& context, const TransactionProducers& asked) {
    const PartitionFilter filter{asked.topic, {{asked.partition, std::int64_t{asked.partition} + 1}}};
    CLI_CO_TRY(partitions, co_await find_partitions(context.session, {filter}, InternalTopics::included));
    Outage outage(context.world.shard, context.notices());
    CLI_CO_TRY(found, co_await describe_producers(context.session, partitions, asked.broker, outage));
    const std::vector<PartitionProducer>& producers = found.begin()->second;
    if (producers.empty())
        context.note("moldau: no idempotent or transactional producer has written to the partition lately");
    context.print(producers_list(producers).text(context.json()));
    co_return ExitCode::ok;
}

}  // namespace moldau::cli
