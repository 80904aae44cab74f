#include "share_records.h"

#include <algorithm>

#include <moldau/protocol/records/share_group_current_member_assignment_value.h>
#include <moldau/protocol/records/share_group_member_metadata_value.h>
#include <moldau/protocol/records/share_group_metadata_value.h>
#include <moldau/protocol/records/share_group_state_partition_metadata_value.h>
#include <moldau/protocol/records/share_group_target_assignment_member_value.h>
#include <moldau/protocol/records/share_group_target_assignment_metadata_value.h>

#include "../record_codec.h"
#include "../records.h"

namespace moldau::coordinator {
namespace {

using protocol::Text;
using Kind = GroupRecordKey::Kind;
using TopicPartitionsInfo = protocol::ShareGroupStatePartitionMetadataValue::TopicPartitionsInfo;

template <class Topic>
SharedPartitions read_partitions(const std::vector<Topic>& topics) {
    SharedPartitions partitions;
    for (const Topic& topic : topics)
        for (const PartitionIndex index : topic.partitions) partitions.emplace(topic.topic_id, index);
    return partitions;
}

std::vector<TopicPartitionsInfo> write_topics(const ShareTopics& topics) {
    std::vector<TopicPartitionsInfo> written;
    for (const auto& [id, topic] : topics)
        written.push_back({id, Text::borrow(topic.name), {topic.partitions.begin(), topic.partitions.end()}});
    return written;
}

ShareTopics read_topics(const std::vector<TopicPartitionsInfo>& written) {
    ShareTopics topics;
    for (const TopicPartitionsInfo& topic : written)
        topics[topic.topic_id] = {topic.topic_name.str(), {topic.partitions.begin(), topic.partitions.end()}};
    return topics;
}

}  // namespace

namespace share_group {

Record epoch_record(std::string_view group, std::int32_t epoch, std::uint64_t metadata_hash) {
    const protocol::ShareGroupMetadataValue value{epoch, static_cast<std::int64_t>(metadata_hash)};
    return {write_key(Kind::share_epoch, group), encode_value(value, 0)};
}

Record subscription_record(std::string_view group, std::string_view member, const ShareSubscription& subscription) {
    protocol::ShareGroupMemberMetadataValue value{.rack_id = borrowed(subscription.rack_id),
                                                  .client_id = Text::borrow(subscription.client_id),
                                                  .client_host = Text::borrow(subscription.client_host)};
    for (const std::string& topic : subscription.topics) value.subscribed_topic_names.push_back(Text::borrow(topic));
    return {write_key(Kind::share_subscription, group, member), encode_value(value, 0)};
}

Record target_epoch_record(std::string_view group, std::int32_t epoch, Timestamp assigned_at) {
    const protocol::ShareGroupTargetAssignmentMetadataValue value{epoch, assigned_at};
    return {write_key(Kind::share_target_epoch, group), encode_value(value, 0)};
}

Record target_record(std::string_view group, std::string_view member, const SharedPartitions& target) {
    protocol::ShareGroupTargetAssignmentMemberValue value;
    append_partitions(target, value.topic_partitions);
    return {write_key(Kind::share_target, group, member), encode_value(value, 0)};
}

Record progress_record(std::string_view group, std::string_view member, const ShareProgress& progress) {
    protocol::ShareGroupCurrentMemberAssignmentValue value{.member_epoch = progress.epoch,
                                                           .previous_member_epoch = progress.previous_epoch};
    append_partitions(progress.assigned, value.assigned_partitions);
    return {write_key(Kind::share_progress, group, member), encode_value(value, 0)};
}

Record state_partitions_record(std::string_view group, const StatePartitions& partitions) {
    protocol::ShareGroupStatePartitionMetadataValue value{.initializing_topics = write_topics(partitions.initializing),
                                                          .initialized_topics = write_topics(partitions.initialized)};
    for (const auto& [id, topic] : partitions.deleting) value.deleting_topics.push_back({id, Text::borrow(topic.name)});
    return {write_key(Kind::share_state_partitions, group), encode_value(value, 0)};
}

void add_member_tombstones(std::string_view group, std::string_view member, std::vector<Record>& records) {
    for (const Kind kind : {Kind::share_progress, Kind::share_target, Kind::share_subscription})
        records.push_back(tombstone(kind, group, member));
}

void add_group_tombstones(std::string_view group, std::vector<Record>& records) {
    for (const Kind kind : {Kind::share_target_epoch, Kind::share_state_partitions, Kind::share_epoch})
        records.push_back(tombstone(kind, group));
}

}  // namespace share_group

Result<> ShareGroup::replay(const GroupRecordKey& key, ByteView value, Timestamp /*written_at*/) {
    if (key.kind == Kind::share_epoch) {
        MOLDAU_TRY(read, decode_value<protocol::ShareGroupMetadataValue>(value));
        epoch_ = read.epoch;
        metadata_hash_ = static_cast<std::uint64_t>(read.metadata_hash);
    } else if (key.kind == Kind::share_subscription) {
        MOLDAU_TRY(read, decode_value<protocol::ShareGroupMemberMetadataValue>(value));
        ShareSubscription subscription{owned(read.rack_id), read.client_id.str(), read.client_host.str()};
        for (const Text& topic : read.subscribed_topic_names) subscription.topics.push_back(topic.str());
        std::ranges::sort(subscription.topics);
        members_[key.member.str()].subscription = std::move(subscription);
    } else if (key.kind == Kind::share_target_epoch) {
        MOLDAU_TRY(read, decode_value<protocol::ShareGroupTargetAssignmentMetadataValue>(value));
        target_epoch_ = read.assignment_epoch;
        assigned_at_ = read.assignment_timestamp;
    } else if (key.kind == Kind::share_target) {
        MOLDAU_TRY(read, decode_value<protocol::ShareGroupTargetAssignmentMemberValue>(value));
        targets_[key.member.str()] = read_partitions(read.topic_partitions);
    } else if (key.kind == Kind::share_progress) {
        MOLDAU_TRY(read, decode_value<protocol::ShareGroupCurrentMemberAssignmentValue>(value));
        members_[key.member.str()].progress = {read.member_epoch, read.previous_member_epoch,
                                               read_partitions(read.assigned_partitions)};
    } else {
        MOLDAU_TRY(read, decode_value<protocol::ShareGroupStatePartitionMetadataValue>(value));
        state_partitions_ = {read_topics(read.initializing_topics), read_topics(read.initialized_topics)};
        for (const auto& topic : read.deleting_topics)
            state_partitions_.deleting[topic.topic_id] = {topic.topic_name.str()};
    }
    return {};
}

void ShareGroup::replay_tombstone(const GroupRecordKey& key) {
    const std::string member = key.member.str();
    if (key.kind == Kind::share_subscription) members_.erase(member);
    if (key.kind == Kind::share_target) targets_.erase(member);
    if (key.kind == Kind::share_progress && members_.contains(member)) members_[member].progress = {};
    if (key.kind == Kind::share_state_partitions) state_partitions_ = {};
}

}  // namespace moldau::coordinator
