#pragma once
// Writes the records of share groups in Apache Kafka's format. ShareGroup::replay() reads them.

#include <string_view>
#include <vector>

#include "share_group.h"

namespace moldau::coordinator::share_group {

Record epoch_record(std::string_view group, std::int32_t epoch, std::uint64_t metadata_hash);
Record subscription_record(std::string_view group, std::string_view member, const ShareSubscription& subscription);
Record target_epoch_record(std::string_view group, std::int32_t epoch, Timestamp assigned_at);
Record target_record(std::string_view group, std::string_view member, const SharedPartitions& target);
Record progress_record(std::string_view group, std::string_view member, const ShareProgress& progress);
Record state_partitions_record(std::string_view group, const StatePartitions& partitions);

// Apache Kafka loads tombstones only in the order in which these add them.
void add_member_tombstones(std::string_view group, std::string_view member, std::vector<Record>& records);
/// Requires: the members have their tombstones.
void add_group_tombstones(std::string_view group, std::vector<Record>& records);

/// Appends the partitions to a message's list of topics with their partitions.
template <class Topic>
void append_partitions(const SharedPartitions& partitions, std::vector<Topic>& topics) {
    for (const auto& [topic, index] : partitions) {
        if (topics.empty() || topics.back().topic_id != topic) topics.emplace_back().topic_id = topic;
        topics.back().partitions.push_back(index);
    }
}

}  // namespace moldau::coordinator::share_group
