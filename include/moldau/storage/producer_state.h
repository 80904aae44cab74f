#pragma once
// What a log remembers of its idempotent and transactional producers: the last five batches of each, so that a retry is
// answered as the duplicate that it is, and the transactions that are open. Owned by the Log, on its shard; pure.
// producer_rule.h judges new batches by it. Apache Kafka's `.snapshot` files are read and written, with all five
// batches (docs/internals/formats). For a while it also knows the batches that a former leader may not have
// acknowledged. A copy is cheap, and may be read on any thread.

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <vector>

#include <moldau/base/bytes.h>
#include <moldau/base/ids.h>
#include <moldau/base/persistent_map.h>
#include <moldau/base/result.h>
#include <moldau/protocol/record_batch.h>

namespace moldau::storage {

struct ProducerBatch {
    std::int32_t last_sequence = protocol::no_sequence;
    std::int32_t offset_delta = 0;  ///< last offset − first offset
    Offset last_offset = no_offset;
    Timestamp timestamp = no_timestamp;  ///< the batch's largest

    Offset first_offset() const { return last_offset - offset_delta; }
    std::int32_t first_sequence() const;
    friend bool operator==(const ProducerBatch&, const ProducerBatch&) = default;
};

struct ProducerEntry {
    static constexpr std::size_t retained_batches = 5;

    ProducerEpoch epoch = no_producer_epoch;
    std::int32_t coordinator_epoch = -1;
    Timestamp last_timestamp = no_timestamp;
    Timestamp last_used = no_timestamp;           ///< by the broker's clock; in no snapshot (see on_recovered())
    Offset current_txn_first_offset = no_offset;  ///< no_offset: no transaction is open
    Offset foreign_last_offset = no_offset;       ///< of an open transaction that has no entry in `batch`
    std::uint8_t count = 0;
    std::array<ProducerBatch, retained_batches> batch = {};  ///< the first `count`, oldest first

    std::span<const ProducerBatch> batches() const { return {batch.data(), count}; }
    std::int32_t last_sequence() const { return count == 0 ? protocol::no_sequence : batch[count - 1].last_sequence; }
    bool in_transaction() const { return current_txn_first_offset != no_offset; }

    void take_epoch(ProducerEpoch newer);
    void add(const ProducerBatch& added);
    friend bool operator==(const ProducerEntry&, const ProducerEntry&) = default;
};

using Producers = PersistentMap<ProducerId, ProducerEntry>;

struct StoredMarker {
    bool commit = false;
    std::int32_t coordinator_epoch = 0;
    Timestamp timestamp;
};

/// Returns the marker in a whole control batch; `nullopt` if it has another record, or compaction has removed it.
std::optional<StoredMarker> marker_in(const protocol::BatchView& batch);

struct CompletedTransaction {
    ProducerId producer_id;
    Offset first_offset;
    Offset last_offset;         ///< of the marker
    Offset last_stable_offset;  ///< after it, as the index of aborted transactions notes
    bool aborted = false;
};

/// A transaction that a consumer of committed records leaves out.
struct AbortedTransaction {
    ProducerId producer_id;
    Offset first_offset;
    friend bool operator==(const AbortedTransaction&, const AbortedTransaction&) = default;
};

class ProducerState {
 public:
    /// Notes a batch that was appended; one without producer moves end_offset() alone. `batch` must be whole where it
    /// is a control batch, its header is enough otherwise. `used_at`: when its producer sent it, by the broker's clock.
    /// A batch with a leader epoch below `foreign_end` comes from another cluster, whose producer ids mean nothing
    /// here: of its producer only an open transaction is kept.
    std::optional<CompletedTransaction> apply(const protocol::BatchView& batch, Timestamp used_at,
                                              LeaderEpoch foreign_end = LeaderEpoch(0));

    const ProducerEntry* find(ProducerId id) const;
    /// Returns the batches of the producer's current epoch that it may still retry, although its entry lacks them.
    std::span<const ProducerBatch> earlier_batches(ProducerId id) const;
    const Producers& producers() const { return producers_; }
    Producers producers_in_transaction() const;

    /// All before it is reflected here.
    Offset end_offset() const { return end_offset_; }
    void set_end_offset(Offset end) { end_offset_ = end; }

    /// Forgets producers without open transaction that have been silent for `expiration_ms`, whatever times their
    /// records bear: those of old records (a mirror's, a backfill's) are still there for a retry.
    void remove_expired(Timestamp now, std::int64_t expiration_ms);
    /// Lets the transactions whose records are all before `log_start` no longer count as open. Another cluster writes
    /// no marker for a transaction that it has never seen. If a marker comes, apply() still returns the transaction,
    /// and until then snapshots list it as open, because a restore may bring its records back.
    void set_deleted_transactions_aside(Offset log_start);
    /// Keeps only what apply() keeps of foreign batches. For a snapshot that another cluster has written.
    void make_foreign();
    /// After snapshots and batches were read, which tell the times of records alone: a producer counts as used when its
    /// newest record was made, but none is forgotten within recovery_grace_ms, so that what was on its way when the
    /// broker went down is known when it comes again.
    void on_recovered(Timestamp now, std::int64_t expiration_ms);
    static constexpr std::int64_t recovery_grace_ms = 3'600'000;

    /// The first offset whose transaction is open or whose marker is not yet below the high watermark; bounds the last
    /// stable offset.
    std::optional<Offset> first_unstable_offset() const;
    /// Transactions whose marker is below the high watermark are stable.
    void on_high_watermark(Offset high_watermark);

    /// The whole `.snapshot` file, version 1.
    Bytes encode_snapshot() const;
    /// It has no more than these.
    std::uint64_t max_snapshot_bytes() const;
    /// Replaces all by a snapshot taken at `end`. Errors: corrupt, and nothing is changed.
    Result<> decode_snapshot(ByteView file, Offset end);

    void clear(Offset end);

 private:
    struct ClosedTransaction {
        Offset last_offset;
    };

    /// Stored batches of a producer's current epoch that its entry does not list, and that it may still send again.
    ///
    /// A client sends new batches to a new leader while its requests to the old one are open. They push the earlier
    /// batches out of the entry before these are retried.
    struct Earlier {
        std::vector<ProducerBatch> batches;  ///< oldest first
        Timestamp changed_at = no_timestamp;
    };
    /// The last five batches of each of three leaders.
    static constexpr std::size_t max_earlier_batches = 3 * ProducerEntry::retained_batches;
    /// Far longer than clients wait for a response.
    static constexpr std::int64_t earlier_lifetime_ms = 900'000;

    /// Calls `change(entry)`, for a new entry if the producer is unknown.
    void change_entry(ProducerId id, auto change);
    void keep_earlier(ProducerId id, const ProducerBatch& batch, Timestamp now);
    /// Call it before `batch` enters `entry`.
    void track_earlier(const ProducerEntry& entry, const protocol::BatchView& batch, Timestamp used_at);
    std::optional<CompletedTransaction> apply_own(const protocol::BatchView& batch, Timestamp used_at);
    std::optional<CompletedTransaction> end_transaction(const protocol::BatchView& batch, Timestamp used_at);

    Producers producers_;
    PersistentMap<ProducerId, Earlier> earlier_;
    std::map<Offset, ProducerId> open_transactions_;    // by first offset
    std::map<Offset, ClosedTransaction> unreplicated_;  // by first offset; marker not below the high watermark
    std::map<ProducerId, ProducerEntry> set_aside_;     // as they were while their transactions counted as open
    Offset end_offset_{0};
    LeaderEpoch leader_epoch_ = no_leader_epoch;  // of the last batch that was applied
    Offset leader_start_{0};                      // of the first batch that was applied with this epoch
};

}  // namespace moldau::storage
