#include "transaction_markers.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include <moldau/coordinator/driver.h>
#include <moldau/node/brokers.h>
#include <moldau/protocol/messages/write_txn_markers.h>
#include <moldau/runtime/all.h>
#include <moldau/runtime/backoff.h>

namespace moldau::node {
namespace {

using protocol::ErrorCode;
using replication::TransactionEnd;
using runtime::Task;

constexpr runtime::Duration marker_timeout = std::chrono::seconds(10);
constexpr runtime::Duration first_pause = std::chrono::milliseconds(10);
constexpr runtime::Duration longest_pause = std::chrono::seconds(1);

/// Whether the partition needs the marker no more: it has it, or its producer has gone on.
bool is_settled(ErrorCode error) {
    return error == ErrorCode::none || error == ErrorCode::invalid_producer_epoch ||
           error == ErrorCode::unsupported_for_message_format;
}

protocol::WriteTxnMarkersRequest::WritableTxnMarker as_message(const TransactionEnd& end,
                                                               const std::vector<NamedPartition>& partitions) {
    protocol::WriteTxnMarkersRequest::WritableTxnMarker marker;
    marker.producer_id = end.producer_id;
    marker.producer_epoch = end.producer_epoch;
    marker.transaction_result = end.commit;
    marker.coordinator_epoch = end.coordinator_epoch;
    marker.transaction_version = static_cast<std::int8_t>(end.transaction_version);
    for (const auto& [topic, index] : partitions) {
        if (marker.topics.empty() || marker.topics.back().name != topic)
            marker.topics.emplace_back().name = protocol::Text::borrow(topic);
        marker.topics.back().partition_indexes.push_back(index);
    }
    return marker;
}

/// The answer for a partition; REQUEST_TIMED_OUT if there is none.
ErrorCode error_in(const protocol::WriteTxnMarkersResponse::WritableTxnMarkerResult& result,
                   const NamedPartition& partition) {
    for (const auto& topic : result.topics)
        if (topic.name == partition.first)
            for (const auto& each : topic.partitions)
                if (each.partition_index == partition.second) return each.error_code;
    return ErrorCode::request_timed_out;
}

}  // namespace

TransactionMarkers::TransactionMarkers(runtime::Shard& shard, NodeId self, const View& view, BrokerLinks& links)
    : shard_(shard), self_(self), view_(view), links_(links), closing_(shard), gate_(shard) {}

void TransactionMarkers::serve(const std::shared_ptr<TransactionDriver>& driver, LeaderEpoch epoch) {
    driver->notify_on_progress([this, weak = std::weak_ptr(driver), epoch, next = Offset(0)]() mutable {
        const auto coordinator = weak.lock();
        if (!coordinator || coordinator->active_machine() == nullptr) return;
        for (auto& ended : coordinator->active_machine()->ended(next, coordinator->committed_end())) {
            next = ended.decided_at + 1;
            auto hold = gate_.enter();
            if (hold) runtime::spawn(shard_, finish(coordinator, epoch, std::move(ended), std::move(hold)));
        }
    });
}

Task<void> TransactionMarkers::close() {
    closed_ = true;
    closing_.notify_all();
    co_await gate_.close();
}

Task<void> TransactionMarkers::finish(std::shared_ptr<TransactionDriver> driver, LeaderEpoch epoch,
                                      coordinator::EndedTransaction transaction, runtime::Gate::Hold hold) {
    const TransactionEnd end{.producer_id = transaction.producer.id,
                             .producer_epoch = transaction.producer.epoch,
                             .commit = transaction.commit,
                             .coordinator_epoch = epoch.value(),
                             .transaction_version = transaction.version};
    std::vector<NamedPartition> left;
    for (const auto& [topic, partitions] : transaction.partitions)
        for (const PartitionIndex index : partitions) left.emplace_back(topic, index);
    const coordinator::FinishTransaction request{transaction.transactional_id, transaction.producer};
    runtime::Backoff backoff(first_pause, longest_pause);
    while (true) {
        bool is_fenced = false;
        left = co_await write(end, std::move(left), is_fenced);
        // The record may be refused, for example because too few replicas are in sync.
        if (left.empty())
            if (co_await driver->call<coordinator::Finished>(shard_, request, {})) break;
        if (is_fenced || closed_ || driver->active_machine() == nullptr) break;
        co_await closing_.wait(runtime::after(shard_.now(), backoff.next()));
    }
    (void)hold;
}

Task<std::vector<NamedPartition>> TransactionMarkers::write(TransactionEnd end, std::vector<NamedPartition> partitions,
                                                            bool& is_fenced) {
    std::map<NodeId, std::vector<NamedPartition>> by_leader;
    std::vector<NamedPartition> left;
    for (NamedPartition& name : partitions) {
        const metadata::TopicPtr topic = view_.image->find_topic(std::string_view(name.first));
        const metadata::Partition* partition = topic == nullptr ? nullptr : topic->partitions.find(name.second);
        if (partition == nullptr) continue;  // deleted
        if (partition->leader == no_node) {
            left.push_back(std::move(name));
        } else {
            by_leader[partition->leader].push_back(std::move(name));
        }
    }
    std::vector<Task<Errors>> writes;
    for (const auto& [leader, names] : by_leader) writes.push_back(write_at(leader, end, names));
    const std::vector<Errors> results = co_await runtime::all(shard_, std::move(writes));
    std::size_t at = 0;
    for (auto& [leader, names] : by_leader) {
        const Errors& errors = results[at++];
        for (std::size_t i = 0; i < names.size(); ++i) {
            if (is_settled(errors[i])) continue;
            if (errors[i] == ErrorCode::transaction_coordinator_fenced) is_fenced = true;
            left.push_back(std::move(names[i]));
        }
    }
    co_return left;
}

Task<TransactionMarkers::Errors> TransactionMarkers::write_at(NodeId leader, TransactionEnd end,
                                                              std::vector<NamedPartition> partitions) {
    if (leader == self_)
        co_return co_await write_markers(shard_, view_, self_, end, partitions,
                                         runtime::after(shard_.now(), marker_timeout));
    const auto order = std::make_shared<Order>(shard_);
    order->end = end;
    const auto [line, is_new] = lines_.try_emplace(Destination(leader, std::move(partitions)));
    line->second.push_back(order);
    if (is_new) runtime::spawn(shard_, work_off(line));
    while (!order->errors) co_await order->done.wait();
    co_return std::move(*order->errors);
}

Task<void> TransactionMarkers::work_off(Lines::iterator line) {
    const auto& [leader, partitions] = line->first;
    while (!line->second.empty()) {
        const auto orders = std::exchange(line->second, {});
        protocol::WriteTxnMarkersRequest request;
        for (const auto& order : orders) request.markers.push_back(as_message(order->end, partitions));
        // Markers that have waited here for a broker that is fenced by now look for the new leaders.
        Result<net::Reply<protocol::WriteTxnMarkersResponse>> reply = fail(Errc::closed, "the broker is fenced");
        if (is_alive(*view_.image, leader))
            reply = co_await links_.call(leader, request, runtime::after(shard_.now(), marker_timeout));
        for (std::size_t i = 0; i < orders.size(); ++i) {
            Order& order = *orders[i];
            Errors errors(partitions.size(), ErrorCode::request_timed_out);
            // Kafka answers in any order; a producer has one marker at a time.
            if (reply)
                for (const auto& result : reply->message.markers)
                    if (result.producer_id == order.end.producer_id)
                        std::ranges::transform(partitions, errors.begin(),
                                               [&](const auto& name) { return error_in(result, name); });
            order.errors = std::move(errors);
            order.done.notify_all();
        }
    }
    lines_.erase(line);
}

}  // namespace moldau::node
