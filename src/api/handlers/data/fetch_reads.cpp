// Reads the partitions of a Fetch on their shards, within the response's limits.

#include <moldau/node/brokers.h>
#include <moldau/runtime/all.h>

#include "fetch_operation.h"
#include "partition_reads.h"

namespace moldau::api {

using replication::ReadOutcome;

constexpr std::int16_t first_version_with_racks = 11;  ///< KIP-392

runtime::Task<bool> FetchOperation::read_dirty() {
    // Those of one shard in one hop, in the order of the session within it, and the shard of the first before others:
    // what found no room is among the first of the next answer.
    std::vector<std::vector<Order>> by_shard;
    const auto of_shard = [&by_shard](const runtime::Shard& shard) -> std::vector<Order>& {
        const auto found = std::ranges::find_if(
            by_shard, [&shard](const auto& orders) { return &orders.front().located.partition->shard() == &shard; });
        return found == by_shard.end() ? by_shard.emplace_back() : *found;
    };
    std::vector<FetchEntry*> pending;
    for (FetchEntry& entry : session_->partitions.dirty())
        if (is_pending(entry)) pending.push_back(&entry);
    if (order_.empty()) order_.reserve(pending.size());
    for (FetchEntry* entry : pending) {
        entry->unread = false;
        std::size_t replaced_bytes = 0;
        const auto before = results_by_entry_.find(entry);
        const bool is_first_read = before == results_by_entry_.end();
        if (is_first_read) {
            order_.push_back(entry);
        } else {
            // It is read anew, with as much room.
            if (const auto records = std::exchange(before->second.records, std::nullopt)) {
                bytes_ -= static_cast<std::int64_t>(records->size_bytes);
                replaced_bytes = records->size_bytes;
            }
            readable_bytes_ -= readable_bytes(*entry, before->second);
            before->second.readable_bytes = 0;
        }
        node::FoundPartition located = locate(entry->key);
        if (located.partition) {
            std::vector<Order>& orders = of_shard(located.partition->shard());
            if (orders.empty() && by_shard.size() == 1) orders.reserve(pending.size());
            orders.push_back({entry, std::move(located), replaced_bytes, is_first_read});
        } else {
            take(*entry, ReadOutcome{.error = located.error});
        }
    }
    bool room_came_back = false;
    for (std::span rest(by_shard); !rest.empty();) {
        const std::size_t count = count_fitting(rest);
        if (co_await read_together(rest.first(count))) room_came_back = true;
        rest = rest.subspan(count);
    }
    if (!room_came_back) co_return false;
    bool is_again = false;
    for (FetchEntry* entry : pending)
        if (lacks_records(*entry, results_by_entry_.at(entry))) entry->unread = is_again = true;
    co_return is_again;
}

std::size_t FetchOperation::count_fitting(std::span<const std::vector<Order>> by_shard) const {
    std::int64_t room = budget_ - bytes_;
    for (std::size_t count = 0; count < by_shard.size(); ++count) {
        for (const Order& order : by_shard[count]) room -= std::max(order.entry->max_bytes, 0);
        if (room < 0) return std::max<std::size_t>(count, 1);
    }
    return by_shard.size();
}

std::vector<ReadOutcome> FetchOperation::read_here(std::span<Order> orders, bool at_least_one, std::int64_t left) {
    std::vector<ReadOutcome> outcomes;
    outcomes.reserve(orders.size());
    for (Order& order : orders) {
        ReadRequest wanted = read_request(*order.entry);
        wanted.max_bytes = static_cast<std::size_t>(
            std::clamp<std::int64_t>(order.entry->max_bytes, 0, std::max<std::int64_t>(left, 0)));
        wanted.at_least_one = at_least_one;
        wanted.replaced_bytes = order.replaced_bytes;
        if (std::exchange(order.is_first_read, false)) ++order.located.partition->traffic.fetch_requests;
        outcomes.push_back(order.located.partition->read(wanted, order.entry->waiter));
        if (outcomes.back().records) {
            left -= static_cast<std::int64_t>(outcomes.back().records->size_bytes);
            at_least_one = false;
        }
    }
    return outcomes;
}

runtime::Task<std::vector<ReadOutcome>> FetchOperation::read_on_shard(std::span<Order> orders, bool at_least_one) {
    return runtime::call_on(
        shell_.shard, orders.front().located.partition->shard(),
        [this, orders, at_least_one, left = budget_ - bytes_] { return read_here(orders, at_least_one, left); });
}

runtime::Task<bool> FetchOperation::read_together(std::span<std::vector<Order>> by_shard) {
    for (std::vector<Order>& orders : by_shard)
        for (Order& order : orders) waiter_at(session_, *order.entry, order.located.partition);
    std::vector<std::vector<ReadOutcome>> outcomes;
    // Coroutines cost more than a read that finds no records, so the usual case needs none.
    if (by_shard.size() == 1 && &by_shard.front().front().located.partition->shard() == &shell_.shard) {
        outcomes.push_back(read_here(by_shard.front(), bytes_ == 0, budget_ - bytes_));
    } else {
        std::vector<runtime::Task<std::vector<ReadOutcome>>> reads;
        for (std::vector<Order>& orders : by_shard)
            reads.push_back(read_on_shard(orders, reads.empty() && bytes_ == 0));
        outcomes = co_await runtime::all(shell_.shard, std::move(reads));
    }
    bool room_came_back = false;
    for (std::size_t shard = 0; shard < by_shard.size(); ++shard) {
        for (std::size_t i = 0; i < by_shard[shard].size(); ++i) {
            Order& order = by_shard[shard][i];
            ReadOutcome& outcome = outcomes[shard][i];
            // The first batch of a response may exceed the limits (KIP-74). Only now is it known which one that is.
            if (shard > 0 && bytes_ == 0 && lacks_records(*order.entry, outcome))
                outcome = std::move((co_await read_on_shard({&order, 1}, true)).front());
            if (bytes_ > 0 && outcome.records && std::cmp_greater(outcome.records->size_bytes, budget_ - bytes_))
                outcome.records.reset();
            if (outcome.needs_check()) {
                const std::size_t wanted_bytes = outcome.records->size_bytes;
                outcome = co_await check(std::move(outcome));
                // No use to wait for more.
                if (outcome.records && outcome.records->size_bytes < wanted_bytes) must_answer_ = true;
                if (!outcome.records) room_came_back = true;
            }
            // Apache Kafka counts no other error of a read as a failure.
            if (const auto& partition = order.located.partition; outcome.error == ErrorCode::corrupt_message)
                partition->shard().post([partition] { ++partition->traffic.failed_fetch_requests; });
            take(*order.entry, std::move(outcome));
        }
    }
    co_return room_came_back;
}

void FetchOperation::take(FetchEntry& entry, ReadOutcome outcome) {
    const auto result = results_by_entry_.try_emplace(&entry).first;
    if (was_not_asked(result->second)) --not_asked_;
    if (outcome.records) bytes_ += static_cast<std::int64_t>(outcome.records->size_bytes);
    readable_bytes_ += readable_bytes(entry, outcome);
    if (was_not_asked(outcome)) {
        ++not_asked_;
    } else if (outcome.error != ErrorCode::none || outcome.diverging || outcome.later_segment_follows ||
               outcome.preferred_replica != no_node || outcome.wants_next_fetch) {
        // A slice ends with its segment: waiting would not make it longer.
        must_answer_ = true;
    }
    // DeleteRecords waits for the followers.
    if (is_follower() && entry.told_log_start && outcome.log_start > *entry.told_log_start) must_answer_ = true;
    result->second = std::move(outcome);
    mark_if_settled(entry, result->second);
}

// Each response repeats errors. The next request reads again what had records, whether or not they found room. A rising
// high watermark wakes no follower, so its partitions are also read again until all is committed.
void FetchOperation::mark_if_settled(FetchEntry& entry, const ReadOutcome& outcome) {
    const bool read_again = outcome.error != ErrorCode::none || outcome.records || outcome.diverging ||
                            outcome.preferred_replica != no_node || outcome.wants_next_fetch ||
                            readable_end(outcome) > std::min(entry.fetch_offset, outcome.high_watermark);
    // It may have changed while others were checked.
    if (!read_again && !entry.unread) session_->partitions.mark_clean(entry);
}

node::FoundPartition FetchOperation::locate(const FetchKey& key) const {
    const node::View& view = shell_.node.view(shell_.shard);
    node::FoundPartition located;
    const bool by_id = version_ >= first_fetch_with_topic_ids;
    const metadata::TopicPtr topic =
        by_id ? view.image->find_topic(key.topic_id) : view.image->find_topic(std::string_view(key.topic));
    if (by_id && !topic) {
        located.error = ErrorCode::unknown_topic_id;
        return located;
    }
    if (!may_read(topic ? std::string_view(topic->name) : std::string_view(key.topic))) {
        located.error = ErrorCode::topic_authorization_failed;  // also where there is none: strangers learn no names
        return located;
    }
    if (!topic) {
        located.error = ErrorCode::unknown_topic_or_partition;
        return located;
    }
    if (const metadata::Partition* registered = topic->partitions.find(key.partition);
        registered && is_follower() &&
        std::ranges::find(registered->replicas, replica()) == registered->replicas.end()) {
        located.error = ErrorCode::not_leader_or_follower;
        return located;
    }
    return view.find(*topic, key.partition, shell_.node.options().id);
}

std::vector<NodeId> FetchOperation::brokers_near(std::string_view rack) const {
    std::vector<NodeId> nearby;
    if (rack.empty() || !shell_.limits.is_rack_aware) return nearby;
    const metadata::Image& image = *shell_.node.view(shell_.shard).image;
    for (const node::ToldNode& broker : node::brokers_at(image, call_.peer().listener, node::Fenced::left_out)) {
        if (broker.rack != rack) continue;
        if (broker.id == shell_.node.options().id) return {};
        nearby.push_back(broker.id);
    }
    return nearby;
}

replication::ReadRequest FetchOperation::read_request(const FetchEntry& entry) const {
    ReadRequest wanted{.offset = entry.fetch_offset,
                       .current_leader_epoch = entry.current_leader_epoch,
                       .last_fetched_epoch = entry.last_fetched_epoch};
    if (is_follower()) {
        wanted.follower = {.replica = replica(),
                           .broker_epoch = request_.replica_state.replica_epoch,
                           .pulse = session_->pulse,
                           .log_start = entry.log_start_offset,
                           .built_after = call_.peer().fetch_answered_at,
                           .durable_end = entry.durable_end,
                           .connection = call_.peer().id,
                           .number = call_.peer().fetches};
    } else {
        wanted.isolation = isolation_of(request_.isolation_level);
        wanted.may_follow = version_ >= first_version_with_racks;
        wanted.nearby = nearby_;
    }
    return wanted;
}

}  // namespace moldau::api
