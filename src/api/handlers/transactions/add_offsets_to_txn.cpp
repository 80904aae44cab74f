// AddOffsetsToTxn: the transaction will commit offsets of a group, whose partition of __consumer_offsets is added.

#include <moldau/protocol/messages/add_offsets_to_txn.h>

#include "handlers.h"
#include "internal_topics.h"
#include "transaction_call.h"

namespace moldau::api {

Answer<protocol::AddOffsetsToTxnResponse> add_offsets_to_txn(Call& call, protocol::AddOffsetsToTxnRequest& request) {
    using protocol::ErrorCode;
    protocol::AddOffsetsToTxnResponse response;
    if (!call.allows(Operation::write, ResourceType::transactional_id, request.transactional_id)) {
        response.error_code = ErrorCode::transactional_id_authorization_failed;
        co_return response;
    }
    if (!call.allows(Operation::read, ResourceType::group, request.group_id)) {
        response.error_code = ErrorCode::group_authorization_failed;
        co_return response;
    }
    if (request.transactional_id.empty()) {
        response.error_code = ErrorCode::invalid_request;
        co_return response;
    }
    if (call.image().find_topic(metadata::consumer_offsets_topic) == nullptr)
        co_await create_internal_topic(call, metadata::consumer_offsets_topic);
    const metadata::TopicPtr topic = call.image().find_topic(metadata::consumer_offsets_topic);
    if (topic == nullptr || topic->partitions.empty()) {
        response.error_code = ErrorCode::coordinator_not_available;
        co_return response;
    }
    const auto count = static_cast<std::int32_t>(topic->partitions.size());
    const std::pair partition(std::string(metadata::consumer_offsets_topic),
                              coordinator::partition_of(request.group_id, count));
    const coordinator::AddPartitions addition{.transactional_id = request.transactional_id,
                                              .producer = {request.producer_id, request.producer_epoch},
                                              .partitions = {&partition, 1},
                                              .connection = call.peer().id};
    const auto answered = co_await ask_transaction(call.shell, addition, caller_of(call));
    const ErrorCode error = answered ? answered->front() : answered.error();
    response.error_code = known_to(call, error, first_version_with_producer_fenced);
    co_return response;
}

}  // namespace moldau::api
