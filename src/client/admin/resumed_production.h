#pragma once
// Appends batches to one partition, and omits those that an earlier run has appended. Each run gives the same records
// the same producer ids and sequences, so the log itself shows how far the earlier one came. On the session's shard.

#include <map>

#include <moldau/client/session.h>
#include <moldau/client/topic_partition.h>
#include <moldau/protocol/record_batch.h>

namespace moldau::client {

/// Returns a producer id that no controller assigns.
ProducerId producer_id_of_digest(std::uint64_t digest);

class ResumedProduction {
 public:
    ResumedProduction(Session& session, TopicPartition partition)
        : session_(session), partition_(std::move(partition)) {}

    /// Reads the log from the first record that is not older than `oldest`. DescribeProducers would be cheaper, but a
    /// broker soon forgets a producer whose records have old timestamps.
    runtime::Task<Outcome<>> find_earlier_batches(Timestamp oldest);

    /// Returns false if the log had the batch already. Requires: its id is from producer_id_of_digest().
    runtime::Task<Outcome<bool>> append(protocol::BatchView batch);

 private:
    runtime::Task<Outcome<Offset>> offset_at(Timestamp time);

    Session& session_;
    const TopicPartition partition_;
    Offset searched_end_{0};
    std::map<ProducerId, std::int32_t> last_base_sequences_;
};

}  // namespace moldau::client
