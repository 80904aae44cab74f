#include <moldau/client/admin/hanging.h>

namespace moldau::client {

std::vector<OpenTransaction> old_transactions(const PartitionProducers& producers, Timestamp now,
                                              std::int64_t max_age_ms) {
    std::vector<OpenTransaction> open;
    for (const auto& [partition, all] : producers)
        for (const PartitionProducer& producer : all)
            if (producer.transaction_start && now - producer.last_timestamp > max_age_ms)
                open.push_back({partition, producer});
    return open;
}

const TransactionInfo* find_live(const KnownTransactions& known, ProducerId producer, const TopicPartition& partition) {
    const auto found = known.find(producer);
    return found != known.end() && found->second.partitions.contains(partition) ? &found->second : nullptr;
}

std::vector<OpenTransaction> hanging_among(std::vector<OpenTransaction> open, const KnownTransactions& known) {
    std::erase_if(open, [&known](const OpenTransaction& each) {
        return find_live(known, each.producer.id, each.partition) != nullptr;
    });
    return open;
}

}  // namespace moldau::client
