#include "isr_changes.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include <moldau/base/log.h>
#include <moldau/metrics/shard_metrics.h>
#include <moldau/protocol/messages/alter_partition.h>

namespace moldau::node {
namespace {

using protocol::ErrorCode;
using runtime::Task;

constexpr runtime::Duration patience = std::chrono::seconds(5);
/// Other decisions of the controller wait for one request, and this shard takes its response in one turn.
constexpr std::size_t max_changes_per_request = 2000;
constexpr runtime::Duration retry_interval = std::chrono::milliseconds(50);

protocol::AlterPartitionRequest request_of(const std::map<PartitionKey, replication::IsrChange>& changes) {
    protocol::AlterPartitionRequest request;
    for (const auto& [key, change] : changes) {
        if (request.topics.empty() || request.topics.back().topic_id != key.first)
            request.topics.emplace_back().topic_id = key.first;
        auto& partition = request.topics.back().partitions.emplace_back();
        partition.partition_index = key.second;
        partition.leader_epoch = change.leader_epoch;
        partition.partition_epoch = change.partition_epoch;
        for (const auto& [id, epoch] : change.isr)
            partition.new_isr_with_epochs.push_back({.broker_id = id, .broker_epoch = epoch});
    }
    return request;
}

void count_change(metrics::ShardMetrics& metrics, const replication::IsrChange& change) {
    const auto remaining = static_cast<std::size_t>(std::ranges::count_if(change.isr, [&change](const auto& member) {
        return std::ranges::count(change.previous_isr, member.first) > 0;
    }));
    if (remaining < change.previous_isr.size()) metrics.in_sync_shrinks.add();
    if (remaining < change.isr.size()) metrics.in_sync_expansions.add();
}

}  // namespace

IsrChanges::IsrChanges(runtime::Shard& shard, ActiveController& controller, NodeId self, const View& view,
                       Answered answered)
    : shard_(shard),
      controller_(controller),
      self_(self),
      view_(view),
      answered_(std::move(answered)),
      changed_(shard) {}

void IsrChanges::add(const PartitionKey& key, replication::IsrChange change) {
    waiting_.insert_or_assign(key, std::move(change));
    changed_.notify_all();
}

Task<void> IsrChanges::run(runtime::Gate::Hold hold) {
    while (hold && !closing_) {
        if (waiting_.empty()) {
            co_await changed_.wait(events_.next_flush());
        } else {
            co_await ask(take_some());
        }
        events_.flush(shard_.now());
    }
    events_.flush_all();
}

// In turn, so that partitions that change often do not starve the others.
std::map<PartitionKey, replication::IsrChange> IsrChanges::take_some() {
    std::map<PartitionKey, replication::IsrChange> some;
    while (!waiting_.empty() && some.size() < max_changes_per_request) {
        const auto next = waiting_.upper_bound(last_taken_);
        last_taken_ = some.insert(waiting_.extract(next == waiting_.end() ? waiting_.begin() : next)).position->first;
    }
    return some;
}

void IsrChanges::close() {
    closing_ = true;
    changed_.notify_all();
}

// A partition waits for the answer to its change, and knows by its epochs whether that still matters.
Task<void> IsrChanges::ask(std::map<PartitionKey, replication::IsrChange> changes) {
    protocol::AlterPartitionRequest request = request_of(changes);
    request.broker_id = self_;
    request.broker_epoch = broker_epoch_;
    const auto answer = co_await controller_.ask(shard_, request, patience);
    if (!answer || answer->error_code != ErrorCode::none) {
        if (closing_) co_return;
        events_.add(
            {log::Level::warn, fmt::format("changes of in-sync replicas wait for the controller: {}",
                                           answer ? fmt::format("{}", answer->error_code) : answer.error().message)});
        co_await changed_.wait(runtime::after(shard_.now(), retry_interval));
        waiting_.merge(changes);  // newer ones stay
        co_return;
    }
    for (const auto& topic : answer->topics) {
        for (const auto& told : topic.partitions) {
            if (told.error_code != ErrorCode::none)
                log::debug("in-sync replicas of partition {} of {}: {}", told.partition_index, topic.topic_id,
                           told.error_code);
            const PartitionKey key{topic.topic_id, told.partition_index};
            const auto asked = changes.find(key);
            if (asked == changes.end()) continue;
            if (told.error_code == ErrorCode::none || told.error_code == ErrorCode::new_leader_elected) {
                log_change(key, asked->second);
                count_change(shard_.metrics(), asked->second);
            }
            answered_(key, {.asked_partition_epoch = asked->second.partition_epoch,
                            .error = told.error_code,
                            .partition_epoch = told.partition_epoch,
                            .isr = told.isr});
        }
    }
}

void IsrChanges::log_change(const PartitionKey& key, const replication::IsrChange& change) {
    const metadata::TopicPtr topic = view_.image->find_topic(key.first);
    if (!topic) return;
    const std::string name = fmt::format("{}-{}", topic->name, key.second);
    for (const auto& [id, epoch] : change.isr)
        if (std::ranges::count(change.previous_isr, id) == 0)
            events_.add(
                {log::Level::info,
                 fmt::format("follower {} joins the in-sync replicas, because it has all committed records", id),
                 name});
    for (const NodeId id : change.previous_isr) {
        if (std::ranges::count(change.isr, id, &std::pair<NodeId, BrokerEpoch>::first) > 0) continue;
        const metadata::BrokerRegistration* broker = view_.image->find_broker(id);
        const bool lags = broker != nullptr && broker->active();
        events_.add({lags ? log::Level::warn : log::Level::info,
                     fmt::format("follower {} leaves the in-sync replicas, because it {}", id,
                                 lags ? "has not caught up within replica.lag.time.max.ms" : "is fenced or stopping"),
                     name});
    }
}

}  // namespace moldau::node
