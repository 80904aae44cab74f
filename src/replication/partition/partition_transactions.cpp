// What a partition's leader requires of producers: sequences, epochs and transactions.

#include <algorithm>

#include <fmt/format.h>

#include <moldau/base/log.h>
#include <moldau/base/plural.h>
#include <moldau/protocol/batch_builder.h>
#include <moldau/replication/partition.h>

namespace moldau::replication {
namespace {

using protocol::AppendOrigin;
using protocol::BatchView;
using protocol::ErrorCode;
using storage::ProducerEntry;
using storage::ProducerVerdict;

/// Whether `batch` continues a transaction, which the coordinator has confirmed then.
bool is_in_transaction(const ProducerEntry* known, const BatchView& batch) {
    return known != nullptr && known->in_transaction() && known->epoch == batch.producer_epoch();
}

/// A guard changes nothing: the batch is here already, or its producer was replaced.
bool is_final(ProducerVerdict verdict) {
    return verdict == ProducerVerdict::duplicate || verdict == ProducerVerdict::invalid_producer_epoch;
}

}  // namespace

VerificationGuard Partition::begin_verification(ByteView records, std::int16_t transaction_version) {
    // A leader that is cut off would not reach the coordinator, and clients retry that error at the same broker.
    if (check_serving(no_leader_epoch) != ErrorCode::none) return no_guard;
    if (transaction_version < 2 && !config_.verifies_transactions) return no_guard;
    const protocol::ParsedBatch parsed = protocol::parse_batch(records);
    if (parsed.status != protocol::BatchStatus::whole || !parsed.batch.is_transactional()) return no_guard;
    const BatchView& batch = parsed.batch;
    if (is_in_transaction(log_->producers().find(batch.producer_id()), batch)) return no_guard;
    if (is_final(storage::check_client_batch(log_->producers(), batch).verdict)) return no_guard;
    return guards_.begin(batch, transaction_version, tools_.shard.clock().wall_time());
}

storage::ProducerCheck Partition::check_producer(const BatchView& batch, const AppendRequest& request) const {
    const storage::ProducerState& producers = log_->producers();
    if (request.origin != AppendOrigin::client)
        return {.verdict = storage::check_coordinator_batch(producers, batch, request.transaction_version)};
    const bool rejects_reuse = config_.verifies_transactions && request.client_recovers;
    storage::ProducerCheck check = storage::check_client_batch(producers, batch, rejects_reuse);
    if (check.verdict == ProducerVerdict::ok && !request.client_recovers) check.leaves_gap = false;
    if (!batch.is_transactional() || is_final(check.verdict)) return check;
    const ProducerEntry* known = producers.find(batch.producer_id());
    if (is_in_transaction(known, batch)) return check;
    const ProducerVerdict begins = guards_.check(batch, request.guard, known, config_.verifies_transactions);
    if (begins != ProducerVerdict::ok) check.verdict = begins;
    return check;
}

void Partition::on_refusal(ByteView records, ErrorCode error) {
    if (!protocol::is_retriable(error)) return;
    const protocol::ParsedBatch parsed = protocol::parse_batch(records);
    if (parsed.status == protocol::BatchStatus::whole && parsed.batch.has_producer_id())
        gaps_.on_refusal(parsed.batch.producer_id(), parsed.batch.base_sequence(), tools_.shard.now());
}

AppendOutcome Partition::refuse_for_now(ByteView records, AppendOutcome outcome) {
    on_refusal(records, outcome.error);
    return outcome;
}

bool Partition::expects_gap(const BatchView& batch) {
    const ProducerEntry* known = log_->producers().find(batch.producer_id());
    const bool continues = known != nullptr && known->epoch == batch.producer_epoch() && known->count > 0;
    const Offset last_offset = continues ? known->batches().back().last_offset : no_offset;
    return gaps_.admit(batch.producer_id(), batch.base_sequence(), last_offset, tools_.shard.now());
}

AppendOutcome Partition::append_marker(const TransactionEnd& end) {
    // A needless marker would make the log differ from its counterpart in the other cluster.
    const ProducerEntry* known = log_->producers().find(end.producer_id);
    const bool is_needless =
        config_.access.is_foreign() ||
        (config_.access.writer == Access::Writer::open_transactions && (known == nullptr || !known->in_transaction()));
    if (!is_needless || check_leading(no_leader_epoch) != ErrorCode::none) return write_marker(end, true);
    // In a frozen topic an earlier try may have written it, and that one may not be committed yet.
    if (config_.access.is_foreign()) return {.end = core_.acknowledged_end()};
    flush_unawaited();
    return {.end = log_->log_end()};
}

AppendOutcome Partition::write_marker(const TransactionEnd& end, bool acks_all) {
    Bytes marker = protocol::end_transaction_batch(
        {.producer_id = end.producer_id, .producer_epoch = end.producer_epoch},
        {.commit = end.commit, .coordinator_epoch = end.coordinator_epoch}, tools_.shard.clock().wall_time());
    // Alone, only acks=all waits for the disk. With followers it would fail below min.insync.replicas.
    return append(marker, {.acks_all = acks_all || (is_leading() && followers().is_alone()),
                           .origin = AppendOrigin::coordinator,
                           .transaction_version = end.transaction_version});
}

AppendOutcome Partition::refuse_producer(const storage::ProducerCheck& check, const BatchView& batch,
                                         Offset log_start) const {
    const ProducerEntry* known = log_->producers().find(batch.producer_id());
    const auto refused = [&](ErrorCode error, std::string message) {
        return AppendOutcome{.error = error, .message = std::move(message), .log_start = log_start};
    };
    switch (check.verdict) {
        case ProducerVerdict::out_of_order_sequence:
            return refused(ErrorCode::out_of_order_sequence_number,
                           fmt::format("producer {} sent sequence {}, {} was expected", batch.producer_id(),
                                       batch.base_sequence(), check.expected_sequence));
        case ProducerVerdict::reused_sequence:
            // On this code librdkafka aborts and takes a new epoch. OUT_OF_ORDER_SEQUENCE_NUMBER would end it.
            return refused(ErrorCode::unknown_producer_id,
                           fmt::format("producer {} has used sequence {} for other records; abort the transaction "
                                       "(transaction.partition.verification.enable)",
                                       batch.producer_id(), batch.base_sequence()));
        case ProducerVerdict::invalid_txn_state:
            return refused(
                ErrorCode::invalid_txn_state,
                batch.is_transactional()
                    ? fmt::format("the transaction of producer {} does not include this partition", batch.producer_id())
                    : fmt::format("producer {} has an open transaction here and sent records outside of it",
                                  batch.producer_id()));
        case ProducerVerdict::transaction_coordinator_fenced:
            return refused(ErrorCode::transaction_coordinator_fenced,
                           fmt::format("a newer coordinator, of epoch {}, has ended transactions of producer {} here",
                                       known ? known->coordinator_epoch : -1, batch.producer_id()));
        default:
            return refused(ErrorCode::invalid_producer_epoch,
                           fmt::format("producer {} sent epoch {}, it is at {}", batch.producer_id(),
                                       batch.producer_epoch(), known ? known->epoch : no_producer_epoch));
    }
}

bool Partition::abort_foreign_transactions() {
    auto* leader = as<role::Leader>();
    if (leader == nullptr || !leader->has_foreign_transactions) return true;
    const LeaderEpoch first_own = log_->config().foreign_end;
    std::vector<TransactionEnd> aborts;
    for (const auto& [id, producer] : log_->producers().producers_in_transaction()) {
        // Foreign batches leave no sequences. Own ones may date from before the topic was attached.
        if (producer.count > 0 && log_->epochs().epoch_of(producer.batches().back().last_offset) >= first_own) continue;
        aborts.push_back({.producer_id = id,
                          .producer_epoch = producer.epoch,
                          .coordinator_epoch = std::max(producer.coordinator_epoch, 0)});
    }
    leader->has_foreign_transactions = false;  // lets the markers pass
    const auto is_written = [this](const TransactionEnd& end) { return write_marker(end).error == ErrorCode::none; };
    const bool are_written = std::ranges::all_of(aborts, is_written);
    leader = as<role::Leader>();  // a failed write may have closed the partition
    if (leader == nullptr) return false;
    leader->has_foreign_transactions = !are_written;
    if (!aborts.empty() && are_written)
        log::info("{}-{}: aborted {} open at the promotion", log_->name().topic, log_->name().partition,
                  counted(aborts.size(), "transaction that was", "transactions that were"));
    return are_written;
}

}  // namespace moldau::replication
