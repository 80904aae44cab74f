#include <moldau/base/json.h>
#include <moldau/client/admin/hanging.h>
#include <moldau/client/admin/partition_producers.h>

#include "../commands.h"
#include "topics/selection.h"

namespace moldau::cli {

using runtime::Task;

namespace {

/// Finds whose transaction begins at `start` in the partition.
Task<Outcome<MarkerOwner>> find_owner(Session& session, TopicPartition partition, std::int64_t start, Outage& outage) {
    CLI_CO_TRY(found, co_await describe_producers(session, {partition}, std::nullopt, outage));
    for (const PartitionProducer& each : found[partition])
        if (each.transaction_start == Offset(start))
            // Without a marker yet, 0 is no later than the epoch of any coordinator.
            co_return MarkerOwner{each.id, ProducerEpoch(static_cast<std::int16_t>(each.epoch)),
                                  each.coordinator_epoch.value_or(0)};
    co_return failed(FailureKind::not_found,
                     fmt::format("no open transaction begins at offset {} in {}; 'moldau txn "
                                 "describe-producers {} --partition {}' shows where they begin",
                                 start, to_text(partition), partition.topic, partition.partition));
}

Task<Outcome<MarkerOwner>> owner_of(Session& session, const TransactionAbort& asked, Outage& outage) {
    if (const auto* owner = std::get_if<TransactionOwner>(&asked.transaction))
        co_return MarkerOwner{ProducerId(owner->producer_id), ProducerEpoch(owner->producer_epoch),
                              std::max(owner->coordinator_epoch, 0)};
    co_return co_await find_owner(session, {asked.topic, asked.partition}, std::get<std::int64_t>(asked.transaction),
                                  outage);
}

/// Fails if a coordinator will end the transaction: its producer could be told that records are committed which are
/// aborted here.
Task<Outcome<>> check_nobody_ends(const Context& context, ProducerId producer, TopicPartition partition) {
    // Brokers before Apache Kafka 3.0 cannot tell.
    if (!context.session.offers(protocol::ListTransactionsRequest::api_key)) co_return Outcome<>();
    TransactionClient transactions(context.session, context.notices());
    auto known = co_await transactions.find({producer});
    if (!known) {
        known.error().message += "; --force aborts the transaction without asking its coordinator";
        co_return std::unexpected(std::move(known).error());
    }
    const TransactionInfo* live = find_live(*known, producer, partition);
    if (live == nullptr) co_return Outcome<>();
    co_return failed(
        FailureKind::other,
        fmt::format("this transaction does not hang: transactional id '{}' is in the state {}; 'moldau txn "
                    "force-terminate {}' ends it in all partitions and stops its producer",
                    live->id, live->state, live->id));
}

Task<Outcome<std::optional<Offset>>> find_open_transaction(Session& session, TopicPartition partition,
                                                           ProducerId producer, Outage& outage) {
    CLI_CO_TRY(found, co_await describe_producers(session, {partition}, std::nullopt, outage));
    const auto entry = std::ranges::find(found[partition], producer, &PartitionProducer::id);
    co_return entry == found[partition].end() ? std::nullopt : entry->transaction_start;
}

/// A mirrored topic acknowledges a marker without writing it.
Task<Outcome<>> abort_and_check(Session& session, TopicPartition partition, MarkerOwner owner, Outage& outage) {
    // Brokers before Apache Kafka 3.0 cannot tell, and the user may lack the right to ask.
    const auto before = co_await find_open_transaction(session, partition, owner.producer_id, outage);
    CLI_CO_CHECK(co_await write_abort_marker(session, partition, owner, outage));
    if (!before || !*before) co_return Outcome<>();
    CLI_CO_TRY(after, co_await find_open_transaction(session, partition, owner.producer_id, outage));
    if (after != *before) co_return Outcome<>();
    co_return failed(
        FailureKind::other,
        fmt::format("the transaction at offset {} of {} is still open. In a mirrored topic only the source "
                    "ends it; see 'moldau mirror verify'",
                    **before, to_text(partition)));
}

}  // namespace

CommandTask run_command(const Context& context, const TransactionAbort& asked) {
    const PartitionFilter filter{asked.topic, {{asked.partition, std::int64_t{asked.partition} + 1}}};
    CLI_CO_CHECK(co_await find_partitions(context.session, {filter}, InternalTopics::included));
    Outage outage(context.world.shard, context.notices());
    CLI_CO_TRY(owner, co_await owner_of(context.session, asked, outage));
    const TopicPartition partition{asked.topic, asked.partition};
    if (!asked.force) {
        CLI_CO_CHECK(co_await check_nobody_ends(context, owner.producer_id, partition));
    }
    CLI_CO_CHECK(co_await abort_and_check(context.session, partition, owner, outage));
    if (context.json()) {
        Json json;
        json.begin_object()
            .field("topic", asked.topic)
            .field("partition", asked.partition)
            .field("producer_id", owner.producer_id.value())
            .field("producer_epoch", owner.producer_epoch.value())
            .field("aborted", true)
            .end_object();
        context.print(json.take() + "\n");
    } else {
        context.print(fmt::format("Aborted the transaction of producer {} in partition {} of topic {}.\n",
                                  owner.producer_id, asked.partition, asked.topic));
    }
    co_return ExitCode::ok;
}

}  // namespace moldau::cli
