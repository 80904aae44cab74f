#pragma once
// Which open transactions nobody will ever end. They keep readers of committed records, and compaction, from going on.
// Pure.

#include <map>
#include <string>
#include <vector>

#include <moldau/client/admin/partition_producers.h>
#include <moldau/client/admin/transaction_client.h>

namespace moldau::client {

struct OpenTransaction {
    TopicPartition partition;
    PartitionProducer producer;
};

/// Returns the open transactions to which nothing was added for longer than `max_age_ms`.
std::vector<OpenTransaction> old_transactions(const PartitionProducers& producers, Timestamp now,
                                              std::int64_t max_age_ms);

/// The transactions that the coordinators know, by producer.
using KnownTransactions = std::map<ProducerId, TransactionInfo>;

/// Returns the transaction whose coordinator will end what `producer` has open in `partition`. Null if nobody will: no
/// coordinator knows the producer, or not that the partition takes part.
const TransactionInfo* find_live(const KnownTransactions& known, ProducerId producer, const TopicPartition& partition);

/// Returns those that no coordinator will end.
std::vector<OpenTransaction> hanging_among(std::vector<OpenTransaction> open, const KnownTransactions& known);

}  // namespace moldau::client
