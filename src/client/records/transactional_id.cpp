#include <chrono>

#include <fmt/format.h>

#include <moldau/client/features.h>
#include <moldau/client/time_span.h>
#include <moldau/client/transactional_id.h>
#include <moldau/protocol/messages/add_partitions_to_txn.h>
#include <moldau/protocol/messages/end_txn.h>
#include <moldau/protocol/messages/init_producer_id.h>

namespace moldau::client {

using protocol::ErrorCode;
using protocol::Text;
using runtime::Task;

namespace {

// Later versions of these are for transaction version 2, or for brokers alone.
constexpr std::int16_t last_end_version_without_bump = 4;
constexpr std::int16_t last_add_version_of_clients = 3;

std::int64_t milliseconds(runtime::Duration duration) {
    return std::chrono::duration_cast<std::chrono::milliseconds>(duration).count();
}

}  // namespace

Failure TransactionalId::explained(ErrorCode error, const char* what) const {
    Failure failure = failure_of(error, fmt::format("{} transactional id '{}'", what, id_));
    if (error == ErrorCode::producer_fenced || error == ErrorCode::invalid_producer_epoch)
        failure.message += fmt::format(
            "; another producer has begun with the same id, or the transaction was open for longer than {}{}",
            time_span_text(milliseconds(timeout_)), session_.advice(Cause::producer_fenced));
    if (error == ErrorCode::invalid_transaction_timeout)
        failure.message += session_.advice(Cause::invalid_transaction_timeout);
    return failure;
}

Task<Outcome<>> TransactionalId::begin() {
    CLI_CO_TRY(features, co_await fetch_features(session_));
    version_ = features["transaction.version"].finalized;
    protocol::InitProducerIdRequest request;
    request.transactional_id = Text::borrow(id_);
    request.transaction_timeout_ms = static_cast<std::int32_t>(milliseconds(timeout_));
    const auto error_of = [](const protocol::InitProducerIdResponse& response) { return response.error_code; };
    CLI_CO_TRY(answer, co_await coordinators_.ask(id_, request, error_of));
    if (answer->error_code != ErrorCode::none)
        co_return std::unexpected(explained(answer->error_code, "beginning with"));
    producer_ = {answer->producer_id, answer->producer_epoch};
    co_return Outcome<>();
}

Task<Outcome<>> TransactionalId::add_partitions(std::string topic, std::vector<std::int32_t> partitions) {
    protocol::AddPartitionsToTxnRequest request;
    request.v3_and_below_transactional_id = Text::borrow(id_);
    request.v3_and_below_producer_id = producer_.id;
    request.v3_and_below_producer_epoch = producer_.epoch;
    auto& added = request.v3_and_below_topics.emplace_back();
    added.name = Text::borrow(topic);
    for (const std::int32_t index : partitions) added.partitions.emplace_back(index);
    CallOptions options;
    options.max_version = last_add_version_of_clients;
    // One bad partition fails all, and only its own error tells why.
    const auto error_of = [](const protocol::AddPartitionsToTxnResponse& response) {
        ErrorCode error = ErrorCode::none;
        for (const auto& result : response.results_by_topic_v3_and_below)
            for (const auto& partition : result.results_by_partition)
                if (error == ErrorCode::none || error == ErrorCode::operation_not_attempted)
                    error = partition.partition_error_code;
        return error;
    };
    CLI_CO_TRY(answer, co_await coordinators_.ask(id_, request, error_of, options));
    if (const ErrorCode error = error_of(answer.message); error != ErrorCode::none)
        co_return std::unexpected(explained(error, "adding partitions to the transaction of"));
    co_return Outcome<>();
}

Task<Outcome<>> TransactionalId::end(bool commit) {
    protocol::EndTxnRequest request;
    request.transactional_id = Text::borrow(id_);
    request.producer_id = producer_.id;
    request.producer_epoch = producer_.epoch;
    request.committed = commit;
    CallOptions options;
    if (adds_partitions()) options.max_version = last_end_version_without_bump;
    const auto error_of = [](const protocol::EndTxnResponse& response) { return response.error_code; };
    CLI_CO_TRY(answer, co_await coordinators_.ask(id_, request, error_of, options));
    if (answer->error_code != ErrorCode::none)
        co_return std::unexpected(
            explained(answer->error_code, commit ? "committing the transaction of" : "aborting the transaction of"));
    if (answer->producer_id != no_producer_id) producer_ = {answer->producer_id, answer->producer_epoch};
    co_return Outcome<>();
}

}  // namespace moldau::client
