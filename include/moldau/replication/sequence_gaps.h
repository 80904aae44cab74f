#pragma once
// Knows when a gap in a producer's sequence is expected: an earlier batch was refused, and the producer will send it
// again. Such a gap gets a retriable error. OUT_OF_ORDER_SEQUENCE_NUMBER would make librdkafka take a new epoch and
// send stored records again, and accepting the batch of an unknown producer would lose the refused one. Pure; owned by
// the partition, on its shard.

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>

#include <moldau/base/ids.h>
#include <moldau/runtime/time.h>

namespace moldau::replication {

class SequenceGaps {
 public:
    /// A gap that outlasts these times is real.
    static constexpr runtime::Duration after_election = std::chrono::seconds(10);
    static constexpr runtime::Duration after_refusal = std::chrono::seconds(30);
    static constexpr std::size_t max_producers = 10'000;

    /// This replica begins to lead. The last leader, or this broker a moment ago, may have refused any batch.
    void on_election(Offset log_end, runtime::TimePoint now);
    /// The batch of `producer` that begins at `sequence` got a retriable error.
    void on_refusal(ProducerId producer, std::int32_t sequence, runtime::TimePoint now);

    /// Returns whether the gap before `sequence` is expected. `last_offset`: of the producer's last batch in the log,
    /// or no_offset. A quiet producer meets the former leader late, so its time begins with its first gap.
    ///
    /// Clients retry their batches in order. So an unknown producer that repeats its lowest refused sequence has no
    /// earlier batch: its state has expired, and it rightly continues there.
    bool admit(ProducerId producer, std::int32_t sequence, Offset last_offset, runtime::TimePoint now);
    void remove_expired(runtime::TimePoint now);

 private:
    struct Wait {
        runtime::TimePoint until;
        std::int32_t lowest_refused = INT32_MAX;
    };

    void make_room(runtime::TimePoint now);

    Offset epoch_start_ = no_offset;  ///< no_offset: there was no election
    runtime::TimePoint all_until_ = runtime::TimePoint::min();
    std::map<ProducerId, Wait> waits_;
};

}  // namespace moldau::replication
