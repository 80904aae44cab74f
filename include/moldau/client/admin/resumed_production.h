#pragma once
// Appends batches to one topic, and omits those that an earlier run has appended. Each run gives the same records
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
    ResumedProduction(Session& session, std::string topic) : session_(session), topic_(std::move(topic)) {}

    /// Directs the next batches to the partition with that index, modulo the topic's partitions. It searches each
    /// partition that an earlier run may have chosen, from the first record that is not older than `oldest`.
    /// DescribeProducers would be cheaper, but a broker soon forgets a producer whose records have old timestamps.
    runtime::Task<Outcome<>> begin_partition(std::int32_t index, Timestamp oldest);

    enum class Appended : std::uint8_t { now, earlier, not_at_end };
    /// With `expected_end`, the log must end there. Requires: the batch's id is from producer_id_of_digest().
    runtime::Task<Outcome<Appended>> append(protocol::BatchView batch, Offset expected_end = no_offset);

 private:
    runtime::Task<Outcome<>> search(TopicPartition partition, Offset next, Offset end);

    Session& session_;
    const std::string topic_;
    TopicPartition partition_;
    Offset end_at_begin_{0};                                                     ///< of `partition_`
    std::map<TopicPartition, Offset> searched_starts_;                           ///< so that no batch is read twice
    std::map<ProducerId, std::pair<ProducerEpoch, std::int32_t>> last_batches_;  ///< their epochs and base sequences
};

}  // namespace moldau::client
