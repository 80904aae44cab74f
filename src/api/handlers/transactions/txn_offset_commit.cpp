// TxnOffsetCommit: how far a group has come, as part of a transaction.

#include <moldau/protocol/messages/txn_offset_commit.h>

#include "handlers.h"
#include "handlers/groups/group_call.h"
#include "handlers/known_partitions.h"
#include "transaction_call.h"
#include "transaction_partitions.h"

namespace moldau::api {
namespace {

using protocol::ErrorCode;
using protocol::TxnOffsetCommitRequest;
using protocol::TxnOffsetCommitResponse;
using AnsweredOffsets = AnsweredTopics<std::vector<TxnOffsetCommitResponse::TxnOffsetCommitResponseTopic>>;

/// Clients of transaction version 2 do not send AddOffsetsToTxn.
constexpr std::int16_t first_version_that_adds = 5;
constexpr std::int16_t first_version_by_id = 6;
constexpr std::int16_t first_version_with_abortable = 4;
/// Clients before 2.0 may fail at COORDINATOR_LOAD_IN_PROGRESS.
constexpr std::int16_t first_version_with_loading = 2;

/// As a partition's coordinator answers it to this client.
ErrorCode known_to_client(const Call& call, ErrorCode error) {
    switch (error) {
        case ErrorCode::transaction_abortable:
            return call.version() >= first_version_with_abortable ? error : ErrorCode::invalid_txn_state;
        case ErrorCode::coordinator_load_in_progress:
            return call.version() >= first_version_with_loading ? error : ErrorCode::coordinator_not_available;
        case ErrorCode::producer_fenced:
            return ErrorCode::invalid_producer_epoch;
        case ErrorCode::concurrent_transactions:
            return call.version() >= first_version_that_adds ? error : ErrorCode::coordinator_not_available;
        default:
            return error;
    }
}

/// Returns whether the group's partition of __consumer_offsets is in the transaction. `adds`: adds it first.
runtime::Task<ErrorCode> join_transaction(Call& call, const TxnOffsetCommitRequest& request, bool adds) {
    const metadata::TopicPtr topic = call.image().find_topic(metadata::consumer_offsets_topic);
    if (topic == nullptr || topic->partitions.empty()) co_return ErrorCode::coordinator_not_available;
    const auto count = static_cast<std::int32_t>(topic->partitions.size());
    const PartitionIndex index = coordinator::partition_of(request.group_id, count);
    // A broker that is cut off would wait for the transaction's coordinator in vain.
    const metadata::Partition* partition = topic->partitions.find(index);
    if (partition != nullptr && call.shell.node.has_lost(call.shard(), topic->id, *partition, index))
        co_return ErrorCode::not_coordinator;
    AddToTransaction addition{.transactional_id = request.transactional_id.str(),
                              .producer_id = request.producer_id,
                              .producer_epoch = request.producer_epoch,
                              .verify_only = !adds,
                              .partitions = {}};
    addition.partitions.emplace_back(metadata::consumer_offsets_topic, index);
    co_return (co_await add_to_transaction(call.shell, std::move(addition))).front();
}

runtime::Task<coordinator::Answered<TxnOffsetCommitResponse>> commit_in_transaction(
    Call& call, const TxnOffsetCommitRequest& request) {
    if (!call.image().find_topic(metadata::consumer_offsets_topic))
        co_return std::unexpected(ErrorCode::coordinator_not_available);
    // One driver serves the whole request, because another would not know the guard.
    const auto driver = find_coordinator_of(call, request.group_id);
    if (!driver) co_return std::unexpected(ErrorCode::not_coordinator);
    // Transaction version 2 needs no guard, because each of its markers raises the producer's epoch.
    const bool adds = call.version() >= first_version_that_adds;
    const bool verifies = !adds && call.shell.node.config(call.image()).broker().transaction_verification_enabled;
    std::shared_ptr<coordinator::TransactionGuard> guard;
    if (verifies)
        guard = co_await driver->begin_verification(call.shard(), {request.producer_id, request.producer_epoch});
    if (adds || verifies) {
        const ErrorCode error = co_await join_transaction(call, request, adds);
        if (error != ErrorCode::none) co_return std::unexpected(error);
    }
    auto response = co_await driver->call<TxnOffsetCommitResponse>(call.shard(), request, caller_of(call), guard.get());
    if (!response) co_return std::unexpected(coordinator_error(response.error()));
    co_return response;
}

}  // namespace

Answer<TxnOffsetCommitResponse> txn_offset_commit(Call& call, TxnOffsetCommitRequest& request) {
    TxnOffsetCommitResponse response;
    const bool by_id = call.version() >= first_version_by_id;
    AnsweredOffsets answer(response.topics, by_id);
    ErrorCode refused = ErrorCode::none;
    if (!call.allows(Operation::write, ResourceType::transactional_id, request.transactional_id)) {
        refused = ErrorCode::transactional_id_authorization_failed;
    } else if (!call.allows(Operation::read, ResourceType::group, request.group_id)) {
        refused = ErrorCode::group_authorization_failed;
    }
    if (refused != ErrorCode::none) {
        refuse_all(answer, request, refused);
        co_return response;
    }
    if (by_id) resolve_ids(call, request, answer);
    keep_known_partitions(call, request.topics, answer);
    if (request.topics.empty()) co_return response;
    if (request.group_id.empty()) {
        refuse_all(answer, request, ErrorCode::invalid_group_id);
        co_return response;
    }
    auto answered = co_await commit_in_transaction(call, request);
    if (answered) {
        answer.append(std::move(answered->topics));
    } else {
        refuse_all(answer, request, known_to_client(call, answered.error()));
    }
    co_return response;
}

}  // namespace moldau::api
