#include <algorithm>

#include <moldau/replication/transaction_guards.h>

namespace moldau::replication {

using storage::ProducerVerdict;

VerificationGuard TransactionGuards::begin(const protocol::BatchView& batch, std::int16_t transaction_version,
                                           Timestamp now) {
    const ProducerEpoch epoch = batch.producer_epoch();
    const std::int32_t sequence = batch.base_sequence();
    const auto [found, is_new] = entries_.try_emplace(batch.producer_id());
    Entry& entry = found->second;
    if (is_new) {
        ++last_;
        entry = {last_, now, epoch, sequence, transaction_version};
    } else if (epoch > entry.epoch) {
        entry.epoch = epoch;
        entry.lowest_sequence = sequence;
    } else if (epoch == entry.epoch) {
        entry.lowest_sequence = std::min(entry.lowest_sequence, sequence);
    }
    return entry.guard;
}

ProducerVerdict TransactionGuards::check(const protocol::BatchView& batch, VerificationGuard guard,
                                         const storage::ProducerEntry* known, bool is_required) const {
    const auto found = entries_.find(batch.producer_id());
    if (found == entries_.end()) return is_required ? ProducerVerdict::invalid_txn_state : ProducerVerdict::ok;
    const Entry& entry = found->second;
    if (is_required && guard != entry.guard) return ProducerVerdict::invalid_txn_state;
    // The log knows the next sequence. The lowest one may be that of an old request, which a cut link has delayed.
    if (known != nullptr && known->count > 0 && known->epoch == batch.producer_epoch()) return ProducerVerdict::ok;
    // Since transaction version 2 each transaction has an epoch of its own, which begins at sequence 0.
    const bool must_be_first = entry.transaction_version >= 2 && (known == nullptr || known->count == 0);
    const bool in_order = batch.base_sequence() <= (must_be_first ? 0 : entry.lowest_sequence);
    return in_order ? ProducerVerdict::ok : ProducerVerdict::out_of_order_sequence;
}

void TransactionGuards::on_append(const protocol::BatchView& batch) {
    const auto found = entries_.find(batch.producer_id());
    if (found == entries_.end()) return;
    // Since transaction version 2 a marker has the epoch of the next transaction, whose first batch may have come
    // before a repeated marker.
    const bool is_of_next =
        found->second.transaction_version >= 2 && batch.is_control() && batch.producer_epoch() == found->second.epoch;
    if (!is_of_next) entries_.erase(found);
}

void TransactionGuards::remove_expired(Timestamp now, std::int64_t expiration_ms) {
    std::erase_if(entries_, [&](const auto& item) { return now - item.second.begun_at >= expiration_ms; });
}

}  // namespace moldau::replication
