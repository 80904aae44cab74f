#include "consumer_records.h"

#include <algorithm>
#include <utility>

#include <moldau/base/assert.h>
#include <moldau/protocol/records/consumer_group_current_member_assignment_value.h>
#include <moldau/protocol/records/consumer_group_member_metadata_value.h>
#include <moldau/protocol/records/consumer_group_metadata_value.h>
#include <moldau/protocol/records/consumer_group_regular_expression_value.h>
#include <moldau/protocol/records/consumer_group_target_assignment_member_value.h>
#include <moldau/protocol/records/consumer_group_target_assignment_metadata_value.h>

#include "../record_codec.h"

namespace moldau::coordinator::consumer {

using Kind = GroupRecordKey::Kind;

namespace {

using protocol::ConsumerGroupCurrentMemberAssignmentValue;
using protocol::ConsumerGroupMemberMetadataValue;
using protocol::Text;

/// All values have this one alone.
constexpr std::int16_t value_version = 0;

std::vector<ConsumerGroupCurrentMemberAssignmentValue::TopicPartitions> to_record(const AssignedByTopic& assigned) {
    std::vector<ConsumerGroupCurrentMemberAssignmentValue::TopicPartitions> topics;
    topics.reserve(assigned.size());
    for (const auto& [id, partitions] : assigned) {
        auto& topic = topics.emplace_back();
        topic.topic_id = id;
        topic.assignment_epochs.emplace();
        for (const AssignedPartition& partition : partitions) {
            topic.partitions.push_back(partition.index);
            topic.assignment_epochs->push_back(partition.epoch);
        }
    }
    return topics;
}

/// Records of Apache Kafka before 4.3 have no epochs of assignments: the member's stands for them.
AssignedByTopic from_record(const std::vector<ConsumerGroupCurrentMemberAssignmentValue::TopicPartitions>& topics,
                            std::int32_t member_epoch) {
    AssignedByTopic assigned;
    for (const auto& topic : topics) {
        if (topic.partitions.empty()) continue;
        const bool has_epochs = topic.assignment_epochs && topic.assignment_epochs->size() == topic.partitions.size();
        auto& partitions = assigned[topic.topic_id];
        for (std::size_t i = 0; i < topic.partitions.size(); ++i)
            partitions.push_back({topic.partitions[i], has_epochs ? (*topic.assignment_epochs)[i] : member_epoch});
        std::ranges::sort(partitions, {}, &AssignedPartition::index);
    }
    return assigned;
}

Subscription from_record(const ConsumerGroupMemberMetadataValue& value) {
    Subscription subscription{.instance_id = owned(value.instance_id),
                              .rack_id = owned(value.rack_id),
                              .client_id = value.client_id.str(),
                              .client_host = value.client_host.str(),
                              .regex = owned(value.subscribed_topic_regex).value_or(""),
                              .rebalance_timeout_ms = value.rebalance_timeout_ms,
                              .assignor = owned(value.server_assignor)};
    for (const Text& topic : value.subscribed_topic_names) subscription.topics.push_back(topic.str());
    std::ranges::sort(subscription.topics);
    if (!value.classic_member_metadata) return subscription;
    ClassicMembership& classic = subscription.classic.emplace();
    classic.session_timeout_ms = value.classic_member_metadata->session_timeout_ms;
    for (const auto& offer : value.classic_member_metadata->supported_protocols)
        classic.offers.push_back({offer.name.str(), offer.metadata.copy()});
    return subscription;
}

SharedAssignment read_target(const protocol::ConsumerGroupTargetAssignmentMemberValue& value) {
    Assignment target;
    for (const auto& topic : value.topic_partitions) {
        if (topic.partitions.empty()) continue;
        auto& assigned = target.emplace_back(topic.topic_id, topic.partitions);
        std::ranges::sort(assigned.partitions);
    }
    std::ranges::sort(target, {}, &AssignedTopic::topic_id);
    return std::make_shared<const Assignment>(std::move(target));
}

MemberState state_of(std::int8_t number) {
    const bool is_known = number >= 0 && number <= std::to_underlying(MemberState::unreleased_partitions);
    return is_known ? static_cast<MemberState>(number) : MemberState::unknown;
}

}  // namespace

Record write_epoch(std::string_view group_id, std::int32_t epoch, std::uint64_t metadata_hash) {
    protocol::ConsumerGroupMetadataValue value;
    value.epoch = epoch;
    value.metadata_hash = static_cast<std::int64_t>(metadata_hash);
    return {write_key(Kind::consumer_epoch, group_id), encode_value(value, value_version)};
}

Record write_target_epoch(std::string_view group_id, std::int32_t epoch, Timestamp computed_at) {
    protocol::ConsumerGroupTargetAssignmentMetadataValue value;
    value.assignment_epoch = epoch;
    value.assignment_timestamp = computed_at;
    return {write_key(Kind::consumer_target_epoch, group_id), encode_value(value, value_version)};
}

Record write_target(std::string_view group_id, std::string_view member_id, const Assignment& target) {
    protocol::ConsumerGroupTargetAssignmentMemberValue value;
    value.topic_partitions.reserve(target.size());
    for (const AssignedTopic& assigned : target) {
        auto& topic = value.topic_partitions.emplace_back();
        topic.topic_id = assigned.topic_id;
        topic.partitions = assigned.partitions;
    }
    return {write_key(Kind::consumer_target, group_id, member_id), encode_value(value, value_version)};
}

Record write_subscription(std::string_view group_id, std::string_view member_id, const Subscription& subscription) {
    ConsumerGroupMemberMetadataValue value;
    value.instance_id = borrowed(subscription.instance_id);
    value.rack_id = borrowed(subscription.rack_id);
    value.client_id = Text::borrow(subscription.client_id);
    value.client_host = Text::borrow(subscription.client_host);
    for (const std::string& topic : subscription.topics) value.subscribed_topic_names.push_back(Text::borrow(topic));
    value.subscribed_topic_regex = Text::borrow(subscription.regex);
    value.rebalance_timeout_ms = subscription.rebalance_timeout_ms;
    value.server_assignor = borrowed(subscription.assignor);
    value.classic_member_metadata.reset();
    if (subscription.classic) {
        auto& classic = value.classic_member_metadata.emplace();
        classic.session_timeout_ms = subscription.classic->session_timeout_ms;
        for (const auto& offer : subscription.classic->offers)
            classic.supported_protocols.push_back({Text::borrow(offer.name), protocol::Blob::borrow(offer.metadata)});
    }
    return {write_key(Kind::consumer_subscription, group_id, member_id), encode_value(value, value_version)};
}

Record write_progress(std::string_view group_id, std::string_view member_id, const MemberProgress& progress) {
    ConsumerGroupCurrentMemberAssignmentValue value;
    value.member_epoch = progress.epoch;
    value.previous_member_epoch = progress.previous_epoch;
    value.state = std::to_underlying(progress.state);
    value.assigned_partitions = to_record(progress.assigned);
    value.partitions_pending_revocation = to_record(progress.revoking);
    return {write_key(Kind::consumer_progress, group_id, member_id), encode_value(value, value_version)};
}

Record write_regex(std::string_view group_id, std::string_view regex, const ResolvedRegex& resolved) {
    protocol::ConsumerGroupRegularExpressionValue value;
    for (const std::string& topic : resolved.topics) value.topics.push_back(Text::borrow(topic));
    value.version = resolved.image_version;
    value.timestamp = resolved.resolved_at;
    return {write_key(Kind::consumer_regex, group_id, regex), encode_value(value, value_version)};
}

}  // namespace moldau::coordinator::consumer

namespace moldau::coordinator {

Result<> ConsumerGroup::replay(const GroupRecordKey& key, ByteView value, Timestamp written_at) {
    using Kind = GroupRecordKey::Kind;
    switch (key.kind) {
        case Kind::consumer_epoch: {
            MOLDAU_TRY(read, decode_value<protocol::ConsumerGroupMetadataValue>(value));
            set_epoch(read.epoch, static_cast<std::uint64_t>(read.metadata_hash), written_at);
            return {};
        }
        case Kind::consumer_target_epoch: {
            MOLDAU_TRY(read, decode_value<protocol::ConsumerGroupTargetAssignmentMetadataValue>(value));
            set_target_epoch(read.assignment_epoch, read.assignment_timestamp);
            return {};
        }
        case Kind::consumer_target: {
            MOLDAU_TRY(read, decode_value<protocol::ConsumerGroupTargetAssignmentMemberValue>(value));
            set_target(key.member, consumer::read_target(read));
            return {};
        }
        case Kind::consumer_subscription: {
            MOLDAU_TRY(read, decode_value<protocol::ConsumerGroupMemberMetadataValue>(value));
            set_subscription(key.member, consumer::from_record(read));
            return {};
        }
        case Kind::consumer_progress: {
            MOLDAU_TRY(read, decode_value<protocol::ConsumerGroupCurrentMemberAssignmentValue>(value));
            set_progress(key.member,
                         {.epoch = read.member_epoch,
                          .previous_epoch = read.previous_member_epoch,
                          .state = consumer::state_of(read.state),
                          .assigned = consumer::from_record(read.assigned_partitions, read.member_epoch),
                          .revoking = consumer::from_record(read.partitions_pending_revocation, read.member_epoch)});
            return {};
        }
        case Kind::consumer_regex: {
            MOLDAU_TRY(read, decode_value<protocol::ConsumerGroupRegularExpressionValue>(value));
            ResolvedRegex resolved{.image_version = read.version, .resolved_at = read.timestamp};
            for (const protocol::Text& topic : read.topics) resolved.topics.insert(topic.str());
            regexes_.insert_or_assign(key.member.str(), std::move(resolved));
            return {};
        }
        default:
            MOLDAU_ASSERT(key.kind == Kind::consumer_partition_metadata);
            has_partition_metadata_ = true;
            return {};
    }
}

void ConsumerGroup::replay_tombstone(const GroupRecordKey& key) {
    using Kind = GroupRecordKey::Kind;
    switch (key.kind) {
        case Kind::consumer_target_epoch:
            return set_target_epoch(0, Timestamp(0));
        case Kind::consumer_target:
            targets_.erase(key.member.view());
            return;
        case Kind::consumer_subscription:
            return remove_member(key.member);
        case Kind::consumer_progress:
            // The member goes with its subscription. After compaction this may be the first that is known of it.
            if (find(key.member) != nullptr) set_progress(key.member, {});
            return;
        case Kind::consumer_regex:
            regexes_.erase(key.member.view());
            return;
        default:
            MOLDAU_ASSERT(key.kind == Kind::consumer_partition_metadata);
            has_partition_metadata_ = false;
    }
}

}  // namespace moldau::coordinator
