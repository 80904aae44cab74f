#pragma once
// Decides which records of a batch compaction keeps, and builds the batch that holds them. The rules are Apache Kafka's
// (KIP-58, KIP-354, KIP-534). A cleaning job asks for all batches of a log in order, from the first on, one thread at a
// time.

#include <vector>

#include <moldau/protocol/batch_builder.h>

#include "cleaner/batch_content.h"
#include "cleaner/offset_map.h"
#include "cleaner/transaction_tracker.h"

namespace moldau::storage {

/// The last batch of a producer that is still known. Replicas that copy the log learn the producer's sequence from it.
struct ProducerMark {
    ProducerId producer;
    Offset last_offset;
    friend auto operator<=>(const ProducerMark&, const ProducerMark&) = default;
};

/// A known producer without batches of its current epoch: only a marker tells the epoch, which fences older ones.
struct ProducerFence {
    ProducerId producer;
    ProducerEpoch epoch;
    friend auto operator<=>(const ProducerFence&, const ProducerFence&) = default;
};

struct FilterRules {
    Timestamp now{0};                        ///< wall time of the whole cleaning
    std::int64_t delete_retention_ms = 0;    ///< of tombstones and markers, from when they could go for the first time
    std::vector<ProducerMark> marks = {};    ///< sorted
    std::vector<ProducerFence> fences = {};  ///< sorted
    Offset first_dirty{INT64_MAX};           ///< this replica has not compacted the batches from here on
};

class BatchFilter {
 public:
    enum class Fate {
        copy,     ///< it stays as it is
        replace,  ///< by replacement()
        drop
    };

    /// `map`, `content` and `transactions` outlive it.
    BatchFilter(const OffsetMap& map, BatchContent& content, TransactionTracker& transactions, FilterRules rules)
        : map_(map), content_(content), transactions_(transactions), rules_(std::move(rules)) {}

    struct Batch {
        protocol::BatchView view;
        bool is_held = true;  ///< otherwise `view` is a header, and the records stay unless they were aborted
        /// The log ends with it, or the next segment begins behind it: an empty batch replaces one without records.
        bool must_stay = false;
    };
    /// Requires: the tracker knows the aborted transactions that begin up to the end of `batch`. Errors: corrupt.
    Result<Fate> judge(const Batch& batch);

    /// Returns the new batch. Valid until the next judge(). Requires: the last judge() returned `replace`.
    ByteView replacement() const { return replacement_; }
    /// Returns the aborted transaction that the last batch ended, if readers must still skip batches of it.
    const std::optional<CompletedTransaction>& aborted_transaction() const { return aborted_transaction_; }

 private:
    Result<Fate> judge_records(const protocol::BatchView& batch, bool must_stay);
    Result<Fate> judge_control(const protocol::BatchView& batch, bool must_stay);
    bool keeps(Offset offset, const protocol::RecordView& record, bool horizon_passed) const;
    bool is_marked(const protocol::BatchView& batch) const;
    bool is_fence(const protocol::BatchView& batch) const;
    Fate leave_empty(const protocol::BatchView& batch, bool must_stay);
    std::optional<Timestamp> own_horizon(const protocol::BatchView& batch) const;
    Timestamp new_horizon() const;
    void rebuild(const protocol::BatchView& batch, std::optional<Timestamp> horizon);

    const OffsetMap& map_;
    BatchContent& content_;
    TransactionTracker& transactions_;
    FilterRules rules_;
    protocol::Compressor compressor_;
    std::vector<bool> kept_;  // by record of the batch
    Bytes replacement_;
    std::optional<CompletedTransaction> aborted_transaction_;
    bool keeps_superseded_ = false;  // an earlier batch may hold a value that would return without its tombstone
};

}  // namespace moldau::storage
