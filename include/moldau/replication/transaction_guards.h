#pragma once
// Guards against transactional records that no coordinator knows of (KIP-890). Before a producer's first batch of a
// transaction is appended, the transaction's coordinator confirms that the partition belongs to it. The guard is made
// before the coordinator is asked and ends with the next marker: a confirmation that arrives later is of an earlier
// transaction. Owned by the Partition, on its shard; pure.

#include <cstdint>
#include <map>

#include <moldau/base/ids.h>
#include <moldau/protocol/record_batch.h>
#include <moldau/storage/producer_rule.h>

namespace moldau::replication {

using VerificationGuard = Strong<struct VerificationGuardTag, std::uint64_t>;
inline constexpr VerificationGuard no_guard{0};

class TransactionGuards {
 public:
    /// Returns the producer's guard, a new one if it has none. `transaction_version`: of the client that sent `batch`.
    VerificationGuard begin(const protocol::BatchView& batch, std::int16_t transaction_version, Timestamp now);

    /// Checks the first batch of a transaction. `known`: what the log knows of its producer; null if nothing.
    /// `is_required`: false takes batches without guard, too.
    storage::ProducerVerdict check(const protocol::BatchView& batch, VerificationGuard guard,
                                   const storage::ProducerEntry* known, bool is_required) const;

    /// Ends the guard of a transactional batch or a marker that was appended.
    void on_append(const protocol::BatchView& batch);

    /// Forgets those that were never confirmed.
    void remove_expired(Timestamp now, std::int64_t expiration_ms);
    void clear() { entries_.clear(); }

 private:
    struct Entry {
        VerificationGuard guard;
        Timestamp begun_at;
        ProducerEpoch epoch;
        /// Of the batches that came so far. A later one that was appended first would shut out the earlier ones.
        std::int32_t lowest_sequence;
        std::int16_t transaction_version;
    };

    std::map<ProducerId, Entry> entries_;
    VerificationGuard last_ = no_guard;
};

}  // namespace moldau::replication
