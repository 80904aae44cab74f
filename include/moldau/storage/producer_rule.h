#pragma once
// Decides whether a leader appends a producer's batch, acknowledges it as a retry, or rejects it. Pure.
//
// The rule is Apache Kafka's, because clients are written against it: producer id, epoch and sequences identify a
// batch. Timestamps and records do not count. KafkaJS and sarama stamp each retry again, and KafkaJS may even put other
// records into it. docs/reference/responses.md lists the three departures and their reasons.

#include <cstdint>

#include <moldau/protocol/record_batch.h>
#include <moldau/storage/producer_state.h>

namespace moldau::storage {

enum class ProducerVerdict : std::uint8_t {
    ok,
    duplicate,              ///< a retry of a stored batch
    out_of_order_sequence,  ///< it neither follows the last batch nor repeats a remembered one
    reused_sequence,        ///< a transactional batch has sequences of stored records, and cannot be their retry
    invalid_producer_epoch,
    invalid_txn_state,              ///< not transactional inside a transaction
    transaction_coordinator_fenced  ///< a marker of an older coordinator
};

struct ProducerCheck {
    ProducerVerdict verdict = ProducerVerdict::ok;
    ProducerBatch original = {};         ///< set for a duplicate: the stored batch
    std::int32_t expected_sequence = 0;  ///< set for a wrong sequence: the one that would have been accepted
    /// Earlier batches of the producer are missing. If the producer is unknown, the verdict is `ok` all the same.
    bool leaves_gap = false;
};

/// Judges a client's batch by its header. Without `guards_transactions` there is no `reused_sequence`.
ProducerCheck check_client_batch(const ProducerState& state, const protocol::BatchView& batch,
                                 bool guards_transactions = true);

/// Judges a marker, or a group's transactional offsets. Neither has sequences. `transaction_version`: of the
/// coordinator that sends a marker. Requires: a marker is whole.
ProducerVerdict check_coordinator_batch(const ProducerState& state, const protocol::BatchView& batch,
                                        std::int16_t transaction_version);

}  // namespace moldau::storage
