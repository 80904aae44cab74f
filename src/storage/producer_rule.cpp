#include <algorithm>
#include <span>

#include <moldau/storage/producer_rule.h>

namespace moldau::storage {
namespace {

using protocol::BatchView;

/// The entry of an unknown producer has no epoch and no batches.
const ProducerEntry& producer_of(const ProducerState& state, const BatchView& batch) {
    static constexpr ProducerEntry unknown;
    const ProducerEntry* known = state.find(batch.producer_id());
    return known != nullptr ? *known : unknown;
}

/// Returns how far `sequence` is ahead of `other`. Sequences wrap around at 2^31, so the farther half is negative.
std::int64_t sequence_lead(std::int32_t sequence, std::int32_t other) {
    constexpr std::int64_t sequences = std::int64_t{1} << 31U;
    const std::int64_t distance = (std::int64_t{sequence} - other + sequences) % sequences;
    return distance < sequences / 2 ? distance : distance - sequences;
}

const ProducerBatch* find_same_sequences(std::span<const ProducerBatch> stored, const BatchView& batch) {
    const auto found = std::ranges::find_if(stored, [&batch](const ProducerBatch& each) {
        return each.first_sequence() == batch.base_sequence() && each.last_sequence == batch.last_sequence();
    });
    return found == stored.end() ? nullptr : &*found;
}

bool is_in_open_transaction(const ProducerEntry& producer, const ProducerBatch& stored) {
    return producer.in_transaction() && stored.last_offset >= producer.current_txn_first_offset;
}

/// Returns the stored batch that `batch` repeats, or null. Requires: `batch` has the producer's epoch.
const ProducerBatch* find_original(const ProducerState& state, const ProducerEntry& producer, const BatchView& batch) {
    if (const ProducerBatch* recent = find_same_sequences(producer.batches(), batch)) return recent;
    // Kafka rejects older batches, so a match must lose no records. franz-go begins at 0 again after it has purged a
    // topic, and librdkafka reuses the sequences of an aborted transaction.
    const ProducerBatch* earlier = find_same_sequences(state.earlier_batches(batch.producer_id()), batch);
    if (earlier == nullptr) return nullptr;
    const bool may_be_retried =
        batch.is_transactional() ? is_in_open_transaction(producer, *earlier) : batch.base_sequence() != 0;
    return may_be_retried ? earlier : nullptr;
}

/// Returns whether a transactional batch that is no retry overlaps one of the last five batches, or lies before one
/// whose transaction has ended.
bool reuses_sequences(const ProducerEntry& producer, const BatchView& batch) {
    return std::ranges::any_of(producer.batches(), [&](const ProducerBatch& stored) {
        return sequence_lead(batch.base_sequence(), stored.last_sequence) <= 0 &&
               (!is_in_open_transaction(producer, stored) ||
                sequence_lead(batch.last_sequence(), stored.first_sequence()) >= 0);
    });
}

}  // namespace

ProducerCheck check_client_batch(const ProducerState& state, const BatchView& batch, bool guards_transactions) {
    using enum ProducerVerdict;
    if (!batch.has_producer_id()) return {};
    const ProducerEntry& producer = producer_of(state, batch);
    if (batch.producer_epoch() < producer.epoch) return {.verdict = invalid_producer_epoch};
    const bool continues = batch.producer_epoch() == producer.epoch && producer.count > 0;

    // At an abort, librdkafka drops the batches that wait for a retry, even stored ones, and gives their sequences to
    // new records. No client retries a batch of an ended transaction.
    const bool rejects_reuse = continues && batch.is_transactional() && guards_transactions;
    const ProducerBatch* original = continues ? find_original(state, producer, batch) : nullptr;
    if (original != nullptr && (!rejects_reuse || is_in_open_transaction(producer, *original)))
        return {.verdict = duplicate, .original = *original};

    const std::int32_t sequence = batch.base_sequence();
    const std::int32_t expected = continues ? protocol::sequence_after(producer.last_sequence(), 1) : 0;
    ProducerCheck check{.expected_sequence = expected,
                        .leaves_gap = sequence > 0 && sequence_lead(sequence, expected) > 0};
    // An unknown producer may begin with any sequence, because its state may have expired.
    if (sequence != expected && producer.epoch != no_producer_epoch) {
        check.verdict = rejects_reuse && reuses_sequences(producer, batch) ? reused_sequence : out_of_order_sequence;
    } else if (producer.in_transaction() && !batch.is_transactional()) {
        check.verdict = invalid_txn_state;
    }
    return check;
}

ProducerVerdict check_coordinator_batch(const ProducerState& state, const BatchView& batch,
                                        std::int16_t transaction_version) {
    using enum ProducerVerdict;
    if (!batch.has_producer_id()) return ok;
    const ProducerEntry& producer = producer_of(state, batch);
    const ProducerEpoch epoch = batch.producer_epoch();
    if (epoch < producer.epoch) return invalid_producer_epoch;
    if (!batch.is_control()) return producer.in_transaction() && !batch.is_transactional() ? invalid_txn_state : ok;

    // From transaction version 2 on (KIP-890), a marker has a newer epoch than its transaction, unless the epochs are
    // used up. So a marker with the epoch of the open transaction is a repeated one of the transaction before.
    constexpr ProducerEpoch last_epoch{INT16_MAX};
    if (transaction_version >= 2 && epoch == producer.epoch && producer.in_transaction() && epoch != last_epoch)
        return invalid_producer_epoch;
    const auto marker = marker_in(batch);
    return marker && marker->coordinator_epoch < producer.coordinator_epoch ? transaction_coordinator_fenced : ok;
}

}  // namespace moldau::storage
