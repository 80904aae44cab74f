#pragma once
// The producers that partitions remember, and markers that end their transactions. Asks the leaders, or one broker for
// its replicas. On the command's shard.

#include <map>
#include <optional>
#include <vector>

#include <moldau/client/outage.h>
#include <moldau/client/session.h>
#include <moldau/client/topic_partition.h>

namespace moldau::client {

struct PartitionProducer {
    ProducerId id;
    std::int32_t epoch = 0;
    std::int32_t last_sequence = -1;
    Timestamp last_timestamp = no_timestamp;
    std::optional<std::int32_t> coordinator_epoch;  ///< of the last marker
    std::optional<Offset> transaction_start;        ///< none: no transaction is open
};

using PartitionProducers = std::map<TopicPartition, std::vector<PartitionProducer>>;

/// Waits for leaders until the session's timeout. Requires: the session knows the topics. `replica`: the broker to ask
/// instead of the leaders.
runtime::Task<Outcome<PartitionProducers>> describe_producers(Session& session, TopicPartitionSet partitions,
                                                              std::optional<NodeId> replica, Outage& outage);
/// The same at the leaders. Moldau leaves out the producers without an open transaction, which may be millions.
runtime::Task<Outcome<PartitionProducers>> describe_open_transactions(Session& session, TopicPartitionSet partitions,
                                                                      Outage& outage);

/// Whose transaction is to be aborted.
struct MarkerOwner {
    ProducerId producer_id;
    ProducerEpoch producer_epoch;
    std::int32_t coordinator_epoch = 0;
};

/// Has the leader write the marker of an aborted transaction, whatever its coordinator thinks of it.
runtime::Task<Outcome<>> write_abort_marker(Session& session, TopicPartition partition, MarkerOwner owner,
                                            Outage& outage);

}  // namespace moldau::client
