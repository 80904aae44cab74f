// DescribeProducers, version 0: the producers that partitions remember, with their open transactions
// (kafka-transactions.sh). Any replica answers, as in Apache Kafka. With Moldau's own field OnlyInTransaction, the
// producers without an open transaction are left out.

#include <vector>

#include <moldau/metadata/topic_name.h>
#include <moldau/protocol/messages/describe_producers.h>

#include "handlers.h"
#include "handlers/data/partition_reads.h"

namespace moldau::api {
namespace {

using protocol::ErrorCode;
using PartitionAnswer = protocol::DescribeProducersResponse::PartitionResponse;
using ProducerState = protocol::DescribeProducersResponse::ProducerState;

constexpr runtime::Chore describing_producers{"DescribeProducers", std::chrono::microseconds(1)};

ProducerState describe_producer(ProducerId id, const storage::ProducerEntry& entry) {
    return {.producer_id = id,
            .producer_epoch = entry.epoch.value(),
            .last_sequence = entry.last_sequence(),
            .last_timestamp = entry.last_timestamp,
            .coordinator_epoch = entry.coordinator_epoch,
            .current_txn_start_offset = entry.current_txn_first_offset};
}

}  // namespace

Answer<protocol::DescribeProducersResponse> describe_producers(Call& call,
                                                               protocol::DescribeProducersRequest& request) {
    protocol::DescribeProducersResponse response;
    response.topics.reserve(request.topics.size());
    for (const auto& topic : request.topics) {
        auto& response_topic = response.topics.emplace_back();
        response_topic.name = topic.name;
        response_topic.partitions.reserve(topic.partition_indexes.size());
        const Result<> valid = metadata::check_topic_name(topic.name);
        for (const PartitionIndex index : topic.partition_indexes) {
            PartitionAnswer& described = response_topic.partitions.emplace_back();
            described.partition_index = index;
            if (!valid) {
                described.error_code = ErrorCode::invalid_topic_exception;
                described.error_message = protocol::error_text(valid.error().message);
                continue;
            }
            auto [partition, error] = find_partition(call, topic.name, index, Operation::read);
            described.error_code = error;
            if (error == ErrorCode::unknown_topic_or_partition)
                described.error_message = protocol::error_text("This broker does not host the partition.");
            if (call.shard().charge(describing_producers)) co_await runtime::next_slice(call.shard());
            if (!partition) continue;
            const storage::Producers producers =
                co_await on_partition(call, std::move(partition), [&request](replication::Partition& replica) {
                    const storage::ProducerState& state = replica.log().producers();
                    return request.only_in_transaction ? state.producers_in_transaction() : state.producers();
                });
            described.active_producers.reserve(producers.size());
            for (const auto& [id, entry] : producers) {
                if (call.shard().charge(describing_producers)) co_await runtime::next_slice(call.shard());
                described.active_producers.push_back(describe_producer(id, entry));
            }
        }
    }
    co_return response;
}

}  // namespace moldau::api
