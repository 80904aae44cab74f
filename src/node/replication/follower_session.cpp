#include "follower_session.h"

#include <algorithm>
#include <limits>
#include <vector>

namespace moldau::node {

void FollowerSession::include(const PartitionKey& key, const Position& position) {
    included_.insert_or_assign(key, position);
    changed_.insert(key);
}

void FollowerSession::exclude(const PartitionKey& key) {
    if (included_.erase(key) > 0) changed_.insert(key);
}

void FollowerSession::remove(const PartitionKey& key) {
    exclude(key);
    served_at_.erase(key);
}

const FollowerSession::Position* FollowerSession::asked(const PartitionKey& key) const {
    const auto found = asked_.find(key);
    return found == asked_.end() ? nullptr : &found->second;
}

protocol::FetchRequest FollowerSession::next_request(std::int32_t max_partition_bytes) {
    protocol::FetchRequest request;
    request.session_id = id_;
    request.session_epoch = epoch_;
    const auto topic_in = [](auto& topics, const TopicId& id) -> auto& {
        if (topics.empty() || topics.back().topic_id != id) topics.emplace_back().topic_id = id;
        return topics.back();
    };
    const auto ask_for = [&](const PartitionKey& key, const Position& position) {
        auto& partition = topic_in(request.topics, key.first).partitions.emplace_back();
        partition.partition = key.second;
        partition.current_leader_epoch = position.leader_epoch;
        partition.fetch_offset = position.at.next;
        partition.last_fetched_epoch = position.at.last_epoch;
        partition.log_start_offset = position.at.log_start;
        partition.partition_max_bytes = max_partition_bytes;
        partition.high_watermark = position.at.high_watermark;
        partition.durable_end = position.at.durable_end;
        asked_.insert_or_assign(key, position);
    };
    if (epoch_ == 0) {
        asked_.clear();
        std::vector<std::pair<std::uint64_t, PartitionKey>> order;
        order.reserve(included_.size());
        for (const auto& [key, position] : included_) order.emplace_back(served_at_[key], key);
        std::ranges::sort(order);
        for (const auto& [served_at, key] : order) ask_for(key, included_.at(key));
    } else {
        for (const PartitionKey& key : changed_) {
            if (const auto position = included_.find(key); position != included_.end()) {
                ask_for(key, position->second);
            } else if (asked_.erase(key) > 0) {
                topic_in(request.forgotten_topics_data, key.first).partitions.push_back(key.second);
            }
        }
    }
    changed_.clear();
    return request;
}

void FollowerSession::on_answer(std::int32_t session_id) {
    if (session_id == 0) return reset();
    id_ = session_id;
    epoch_ = epoch_ == std::numeric_limits<std::int32_t>::max() ? 1 : epoch_ + 1;
}

void FollowerSession::reset() {
    id_ = 0;
    epoch_ = 0;
}

}  // namespace moldau::node
