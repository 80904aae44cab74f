// EndTxn: commits or aborts. Answered once the decision is committed; the markers follow.

#include <moldau/protocol/messages/end_txn.h>

#include "handlers.h"
#include "transaction_call.h"

namespace moldau::api {

Answer<protocol::EndTxnResponse> end_txn(Call& call, protocol::EndTxnRequest& request) {
    using protocol::ErrorCode;
    protocol::EndTxnResponse response;
    response.producer_epoch = no_producer_epoch;
    if (!call.allows(Operation::write, ResourceType::transactional_id, request.transactional_id)) {
        response.error_code = ErrorCode::transactional_id_authorization_failed;
        co_return response;
    }
    if (request.transactional_id.empty()) {
        response.error_code = ErrorCode::invalid_request;
        co_return response;
    }
    const bool bumps = call.version() >= first_end_version_with_epoch_bump;
    const coordinator::EndTransaction end{
        .transactional_id = request.transactional_id,
        .producer = {request.producer_id, request.producer_epoch},
        .commit = request.committed,
        .client_version = bumps ? coordinator::epoch_bumping_version : std::int16_t{0},
        .connection = call.peer().id,
        // KafkaJS never repeats EndTxn. Unlike newer clients, it does not name itself in ApiVersions.
        .client_retries = !call.peer().client_software_name.empty()};
    const coordinator::ProducerAnswer answer = co_await ask_transaction(call, end);
    response.error_code = known_to(call, answer.error, first_version_with_producer_fenced);
    if (answer.error == ErrorCode::none) {
        response.producer_id = answer.producer.id;
        response.producer_epoch = answer.producer.epoch;
    }
    co_return response;
}

}  // namespace moldau::api
