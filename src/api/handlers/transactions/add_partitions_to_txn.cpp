// AddPartitionsToTxn: producers add partitions to their transaction before they write to them (up to version 3).
// Brokers do so for them, or ask whether a partition is in the transaction (from version 4 on).

#include <moldau/protocol/messages/add_partitions_to_txn.h>
#include <moldau/runtime/all.h>

#include "handlers.h"
#include "transaction_call.h"

namespace moldau::api {
namespace {

using coordinator::PartitionErrors;
using protocol::AddPartitionsToTxnRequest;
using protocol::AddPartitionsToTxnResponse;
using protocol::ErrorCode;
using Topics = std::vector<AddPartitionsToTxnRequest::AddPartitionsToTxnTopic>;
using TopicResults = std::vector<AddPartitionsToTxnResponse::AddPartitionsToTxnTopicResult>;
using Partitions = std::vector<std::pair<std::string, PartitionIndex>>;

Partitions named(const Topics& topics) {
    Partitions partitions;
    for (const auto& topic : topics)
        for (const PartitionIndex index : topic.partitions) partitions.emplace_back(topic.name.str(), index);
    return partitions;
}

/// Requires: `partitions` are those of `topics`, in their order.
TopicResults results(const Topics& topics, const PartitionErrors& errors) {
    TopicResults results;
    auto error = errors.begin();
    for (const auto& topic : topics) {
        auto& result = results.emplace_back();
        result.name = topic.name.owned();
        for (const PartitionIndex index : topic.partitions) result.results_by_partition.push_back({index, *error++});
    }
    return results;
}

/// Returns why partitions cannot be added; nothing if all can. One that cannot keeps the others out, too.
std::optional<PartitionErrors> refusals(const Call& call, const Partitions& partitions) {
    const bool is_client = call.version() < first_version_between_brokers;
    PartitionErrors errors;
    bool all_can = true;
    for (const auto& [name, index] : partitions) {
        const bool is_allowed = !is_client || (!metadata::is_broker_state(name) &&
                                               call.allows(Operation::write, ResourceType::topic, name));
        const metadata::TopicPtr topic = call.image().find_topic(std::string_view(name));
        const bool is_known = topic != nullptr && topic->partitions.find(index) != nullptr;
        all_can = all_can && is_allowed && is_known;
        errors.push_back(!is_allowed ? ErrorCode::topic_authorization_failed
                         : !is_known ? ErrorCode::unknown_topic_or_partition
                                     : ErrorCode::operation_not_attempted);
    }
    if (all_can) return std::nullopt;
    return errors;
}

runtime::Task<PartitionErrors> add(Call& call, std::string_view id, coordinator::Producer producer, bool verify_only,
                                   const Partitions& partitions) {
    if (id.empty()) co_return PartitionErrors(partitions.size(), ErrorCode::invalid_request);
    if (auto refused = refusals(call, partitions)) co_return std::move(*refused);
    const bool is_broker = call.version() >= first_version_between_brokers;
    const coordinator::AddPartitions addition{
        .transactional_id = id,
        .producer = producer,
        .partitions = partitions,
        .verify_only = verify_only,
        .client_version = is_broker ? coordinator::epoch_bumping_version : std::int16_t{0},
        .connection = is_broker ? 0 : call.peer().id};
    auto answered = co_await ask_transaction(call.shell, addition, caller_of(call));
    PartitionErrors errors = answered ? std::move(*answered) : PartitionErrors(partitions.size(), answered.error());
    for (ErrorCode& error : errors) error = known_to(call, error, first_version_with_producer_fenced);
    co_return errors;
}

}  // namespace

Answer<AddPartitionsToTxnResponse> add_partitions_to_txn(Call& call, AddPartitionsToTxnRequest& request) {
    AddPartitionsToTxnResponse response;
    if (call.version() < first_version_between_brokers) {
        const std::string_view id = request.v3_and_below_transactional_id;
        const Partitions partitions = named(request.v3_and_below_topics);
        PartitionErrors errors(partitions.size(), ErrorCode::transactional_id_authorization_failed);
        if (call.allows(Operation::write, ResourceType::transactional_id, id))
            errors = co_await add(call, id, {request.v3_and_below_producer_id, request.v3_and_below_producer_epoch},
                                  false, partitions);
        response.results_by_topic_v3_and_below = results(request.v3_and_below_topics, errors);
        co_return response;
    }
    if (!call.allows(Operation::cluster_action, ResourceType::cluster, cluster_resource)) {
        response.error_code = ErrorCode::cluster_authorization_failed;
        co_return response;
    }
    std::vector<Partitions> partitions;
    for (const auto& transaction : request.transactions) partitions.push_back(named(transaction.topics));
    std::vector<runtime::Task<PartitionErrors>> additions;
    for (std::size_t i = 0; i < partitions.size(); ++i) {
        const auto& transaction = request.transactions[i];
        additions.push_back(add(call, transaction.transactional_id,
                                {transaction.producer_id, transaction.producer_epoch}, transaction.verify_only,
                                partitions[i]));
    }
    const std::vector<PartitionErrors> errors = co_await runtime::all(call.shard(), std::move(additions));
    for (std::size_t i = 0; i < errors.size(); ++i) {
        auto& result = response.results_by_transaction.emplace_back();
        result.transactional_id = request.transactions[i].transactional_id.owned();
        result.topic_results = results(request.transactions[i].topics, errors[i]);
    }
    co_return response;
}

}  // namespace moldau::api
