#include <algorithm>

#include <moldau/client/admin/partition_producers.h>
#include <moldau/protocol/messages/describe_balance.h>
#include <moldau/protocol/messages/describe_producers.h>
#include <moldau/protocol/messages/write_txn_markers.h>

namespace moldau::client {

using protocol::ErrorCode;
using runtime::Task;

namespace {

/// More would make one request a burden for a broker.
constexpr std::size_t max_partitions_per_request = 500;
constexpr runtime::Duration retry_pause = std::chrono::milliseconds(100);

/// The next partitions to ask one broker for.
struct Share {
    NodeId node = no_node;
    TopicPartitionSet partitions;
};

std::vector<Share> shares_of(const Session& session, const TopicPartitionSet& partitions,
                             std::optional<NodeId> replica) {
    std::map<NodeId, TopicPartitionSet> by_node;
    for (const TopicPartition& each : partitions)
        by_node[replica.value_or(session.leader_of(each.topic, each.partition))].insert(each);
    by_node.erase(no_node);
    std::vector<Share> shares;
    for (const auto& [node, all] : by_node) {
        for (const TopicPartition& each : all) {
            if (shares.empty() || shares.back().node != node ||
                shares.back().partitions.size() == max_partitions_per_request)
                shares.push_back({node, {}});
            shares.back().partitions.insert(each);
        }
    }
    return shares;
}

/// Calls `ask(share, left)`, which takes answered partitions out of `left`, until none is left, a failure is final or
/// time is up.
template <class Ask>
Task<Outcome<>> ask_until_answered(Session& session, TopicPartitionSet left, std::optional<NodeId> replica,
                                   Outage& outage, Ask ask) {
    runtime::Shard& shard = session.shard();
    const runtime::TimePoint deadline = session.deadline();
    while (!left.empty()) {
        Failure last{FailureKind::timed_out, to_text(*left.begin()) + " has no leader", true};
        outage.begin();
        for (const Share& share : shares_of(session, left, replica)) {
            Outcome<> asked = co_await ask(share, left);
            if (!asked) last = std::move(asked).error();
            if (!last.retriable) break;
        }
        if (left.empty()) {
            outage.succeeded();
            break;
        }
        outage.failed(last.message);
        if (!last.retriable || shard.now() >= deadline) {
            outage.end();
            co_return std::unexpected(std::move(last));
        }
        co_await runtime::sleep_until(shard, runtime::after(shard.now(), retry_pause));
        const Outcome<> known = co_await session.refresh(topics_of(left));
        if (!known && !known.error().retriable) co_return std::unexpected(known.error());
    }
    co_return Outcome<>();
}

PartitionProducer producer_of(const protocol::DescribeProducersResponse::ProducerState& state) {
    PartitionProducer producer{.id = state.producer_id,
                               .epoch = state.producer_epoch,
                               .last_sequence = state.last_sequence,
                               .last_timestamp = state.last_timestamp,
                               .coordinator_epoch = std::nullopt,
                               .transaction_start = std::nullopt};
    if (state.coordinator_epoch >= 0) producer.coordinator_epoch = state.coordinator_epoch;
    if (state.current_txn_start_offset.value() >= 0) producer.transaction_start = state.current_txn_start_offset;
    return producer;
}

/// A broker that was chosen by hand is not the wrong one only for a moment.
Failure final_if_chosen(Failure failure, ErrorCode error, const std::optional<NodeId>& replica) {
    if (replica && error == ErrorCode::not_leader_or_follower) failure.retriable = false;
    return failure;
}

/// Asks one broker. Adds what it told to `found`, and removes that from `left`.
Task<Outcome<>> describe_at(Session& session, const Share& share, const std::optional<NodeId>& replica,
                            bool only_in_transaction, PartitionProducers& found, TopicPartitionSet& left) {
    protocol::DescribeProducersRequest request;
    for (const auto& [topic, index] : share.partitions)
        topic_entry(request.topics, topic).partition_indexes.emplace_back(index);
    request.only_in_transaction = only_in_transaction;
    CLI_CO_TRY(answer, co_await session.call(request, {.node = share.node}));
    std::optional<Failure> failure;
    for (const auto& topic : answer->topics) {
        for (const auto& answered : topic.partitions) {
            const TopicPartition partition{topic.name.str(), answered.partition_index.value()};
            if (answered.error_code != ErrorCode::none) {
                failure = final_if_chosen(failure_of(answered.error_code, to_text(partition), answered.error_message),
                                          answered.error_code, replica);
                if (!failure->retriable) co_return std::unexpected(std::move(*failure));
                continue;
            }
            std::vector<PartitionProducer>& producers = found[partition];
            for (const auto& state : answered.active_producers) producers.push_back(producer_of(state));
            std::ranges::sort(producers, {}, &PartitionProducer::id);
            left.erase(partition);
        }
    }
    if (failure) co_return std::unexpected(std::move(*failure));
    co_return Outcome<>();
}

Task<Outcome<>> write_at(Session& session, const Share& share, const protocol::WriteTxnMarkersRequest& request,
                         TopicPartitionSet& left) {
    CLI_CO_TRY(answer, co_await session.call(request, {.node = share.node}));
    for (const auto& written : answer->markers)
        for (const auto& answered_topic : written.topics)
            for (const auto& answered : answered_topic.partitions)
                CLI_CO_CHECK(check_error(answered.error_code, to_text(*share.partitions.begin())));
    left.clear();
    co_return Outcome<>();
}

}  // namespace

Task<Outcome<PartitionProducers>> describe_producers(Session& session, TopicPartitionSet partitions,
                                                     std::optional<NodeId> replica, Outage& outage) {
    PartitionProducers found;
    const auto ask = [&](const Share& share, TopicPartitionSet& left) {
        return describe_at(session, share, replica, false, found, left);
    };
    CLI_CO_CHECK(co_await ask_until_answered(session, std::move(partitions), replica, outage, ask));
    co_return found;
}

Task<Outcome<PartitionProducers>> describe_open_transactions(Session& session, TopicPartitionSet partitions,
                                                             Outage& outage) {
    PartitionProducers found;
    const bool is_moldau = session.offers(protocol::DescribeBalanceRequest::api_key);
    const std::optional<NodeId> at_leaders;
    const auto ask = [&](const Share& share, TopicPartitionSet& left) {
        return describe_at(session, share, at_leaders, is_moldau, found, left);
    };
    CLI_CO_CHECK(co_await ask_until_answered(session, std::move(partitions), at_leaders, outage, ask));
    co_return found;
}

Task<Outcome<>> write_abort_marker(Session& session, TopicPartition partition, MarkerOwner owner, Outage& outage) {
    protocol::WriteTxnMarkersRequest request;
    auto& marker = request.markers.emplace_back();
    marker.producer_id = owner.producer_id;
    marker.producer_epoch = owner.producer_epoch;
    marker.coordinator_epoch = owner.coordinator_epoch;
    marker.transaction_result = false;
    topic_entry(marker.topics, partition.topic).partition_indexes.emplace_back(partition.partition);
    const auto ask = [&](const Share& share, TopicPartitionSet& left) {
        return write_at(session, share, request, left);
    };
    co_return co_await ask_until_answered(session, {partition}, std::nullopt, outage, ask);
}

}  // namespace moldau::client
