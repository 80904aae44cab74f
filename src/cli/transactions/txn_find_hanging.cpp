#include <chrono>

#include <moldau/client/admin/all_topics.h>
#include <moldau/client/admin/hanging.h>
#include <moldau/client/time_span.h>

#include "../commands.h"
#include "arguments/times.h"
#include "output/flat_list.h"
#include "topics/selection.h"

namespace moldau::cli {

using runtime::Task;

namespace {

Task<Outcome<TopicPartitionSet>> partitions_to_search(const Context& context, const TransactionFindHanging& asked) {
    Session& session = context.session;
    CLI_CO_TRY(partitions, co_await find_partitions(session, asked.filters, InternalTopics::included));
    if (asked.filters.empty()) CLI_CO_CHECK(co_await check_no_topic_is_hidden(session));
    if (asked.broker && !session.cluster().brokers.contains(*asked.broker))
        co_return failed(FailureKind::not_found, fmt::format("broker {} is not in the cluster", *asked.broker));
    std::erase_if(partitions, [&](const TopicPartition& each) {
        if (!asked.partitions.empty() && std::ranges::find(asked.partitions, each.partition) == asked.partitions.end())
            return true;
        const std::vector<NodeId>& replicas = session.topic(each.topic)->partitions.at(each.partition).replicas;
        return asked.broker && std::ranges::find(replicas, *asked.broker) == replicas.end();
    });
    if (partitions.empty() && !asked.partitions.empty())
        co_return failed(FailureKind::not_found, fmt::format("no topic has partition {}{}", joined(asked.partitions),
                                                             asked.broker ? " on that broker" : ""));
    co_return partitions;
}

Task<Outcome<std::vector<OpenTransaction>>> find_hanging(const Context& context, const TransactionFindHanging& asked) {
    TransactionClient transactions(context.session, context.notices());
    CLI_CO_TRY(partitions, co_await partitions_to_search(context, asked));
    CLI_CO_TRY(producers,
               co_await describe_producers(context.session, partitions, asked.broker, transactions.outage()));
    const auto max_age = std::chrono::duration_cast<std::chrono::milliseconds>(asked.max_transaction_timeout);
    auto open = old_transactions(producers, context.world.shard.clock().wall_time(), max_age.count());
    if (open.empty()) co_return open;
    std::vector<ProducerId> owners;
    for (const OpenTransaction& each : open) owners.push_back(each.producer.id);
    CLI_CO_TRY(known, co_await transactions.find(std::move(owners)));
    co_return hanging_among(std::move(open), known);
}

FlatList hanging_list(const std::vector<OpenTransaction>& hanging, Timestamp now) {
    FlatList list({{"TOPIC", "topic"},
                   {"PARTITION", "partition", Align::right},
                   {"START OFFSET", "start_offset", Align::right},
                   {"PRODUCER", "producer_id", Align::right},
                   {"EPOCH", "producer_epoch", Align::right},
                   {"COORDINATOR EPOCH", "coordinator_epoch", Align::right},
                   {"LAST TIME", "last_timestamp"},
                   {"AGE", "age_ms", Align::right}});
    for (const auto& [partition, producer] : hanging)
        list.add({partition.topic,
                  partition.partition,
                  producer.transaction_start->value(),
                  producer.id.value(),
                  producer.epoch,
                  {producer.coordinator_epoch, std::to_string(producer.coordinator_epoch.value_or(-1))},
                  {producer.last_timestamp.value(), time_text(producer.last_timestamp.value())},
                  {now - producer.last_timestamp, time_span_text(now - producer.last_timestamp)}});
    return list;
}

}  // namespace

CommandTask run_command(const Context& context, const TransactionFindHanging& asked) {
    CLI_CO_TRY(hanging, co_await find_hanging(context, asked));
    const Timestamp now = context.world.shard.clock().wall_time();
    if (hanging.empty()) context.note("moldau: there are no hanging transactions");
    if (context.json()) {
        context.print(hanging_list(hanging, now).json() + "\n");
    } else if (!hanging.empty()) {
        context.print(hanging_list(hanging, now).table());
        const auto& [partition, producer] = hanging.front();
        context.note("moldau: 'moldau txn abort {} --partition {} --start-offset {}' ends the first of them",
                     partition.topic, partition.partition, *producer.transaction_start);
    }
    co_return ExitCode::ok;
}

}  // namespace moldau::cli
