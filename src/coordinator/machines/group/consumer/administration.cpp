// What others than the group's members ask of it: commits, fetches of offsets, descriptions.

#include <algorithm>

#include "consumer_protocol.h"
#include "roster.h"

namespace moldau::coordinator::consumer {
namespace {

using protocol::ErrorCode;
using Response = protocol::ConsumerGroupDescribeResponse;

constexpr std::int8_t classic_member_type = 0;
constexpr std::int8_t consumer_member_type = 1;

ErrorCode stale(const ConsumerMember& member) {
    return member.is_classic() ? ErrorCode::illegal_generation : ErrorCode::stale_member_epoch;
}

/// An assignment may hold partitions of topics that are gone: they are left out.
void tell(Response::Assignment& told, const metadata::Image& image, const TopicId& id,
          std::vector<PartitionIndex> partitions) {
    const metadata::TopicPtr topic = image.find_topic(id);
    if (topic == nullptr || partitions.empty()) return;
    auto& entry = told.topic_partitions.emplace_back();
    entry.topic_id = id;
    entry.topic_name = protocol::Text(topic->name);
    entry.partitions = std::move(partitions);
}

}  // namespace

CommitCheck::CommitCheck(const ConsumerGroup& group, const Committer& committer) : epoch_(committer.epoch) {
    // Whoever assigns partitions to itself, or administers, is no member: there must not be any.
    if (committer.epoch < 0 && group.is_empty()) return;
    const ConsumerMember* member = group.find(committer.member_id);
    if (member == nullptr) {
        error_ = ErrorCode::unknown_member_id;
    } else if (!member->is_classic() && !committer.knows_epochs) {
        error_ = ErrorCode::unsupported_version;
    } else if (committer.epoch > member->progress.epoch) {
        error_ = stale(*member);
    } else if (committer.epoch < member->progress.epoch) {
        behind_ = member;
    }
}

ErrorCode CommitCheck::error_for(const TopicId& topic, PartitionIndex index) const {
    const AssignedPartition* held = find_partition(behind_->progress.assigned, topic, index);
    if (held == nullptr) held = find_partition(behind_->progress.revoking, topic, index);
    return held != nullptr && epoch_ >= held->epoch ? ErrorCode::none : stale(*behind_);
}

std::size_t described_bytes(const ConsumerGroup& group) {
    std::size_t bytes = sizeof(DescribedConsumerGroup);
    for (const auto& [id, member] : group.members()) {
        const Subscription& subscription = member.subscription;
        bytes += sizeof(Response::Member) + id.size() + subscription.client_id.size() +
                 subscription.client_host.size() + subscription.regex.size();
        for (const std::string& topic : subscription.topics) bytes += sizeof(protocol::Text) + topic.size();
        for (const auto* held : {&member.progress.assigned, &member.progress.revoking})
            for (const auto& [topic, partitions] : *held)
                bytes += sizeof(Response::TopicPartitions) + partitions.size() * sizeof(PartitionIndex);
        if (const SharedAssignment target = group.target_of(id))
            for (const AssignedTopic& topic : *target)
                bytes += sizeof(Response::TopicPartitions) + topic.partitions.size() * sizeof(PartitionIndex);
    }
    return bytes;
}

DescribedConsumerGroup describe(const Turn& turn, const Group& group) {
    const ConsumerGroup& consumer = *group.as<ConsumerGroup>();
    const metadata::Image& image = *turn.context.image;
    DescribedConsumerGroup described;
    described.group_id = protocol::Text(group.id);
    described.group_state = protocol::Text(std::string(consumer.state_name()));
    described.group_epoch = consumer.epoch();
    described.assignment_epoch = consumer.target_epoch();
    described.assignor_name = protocol::Text(std::string(assignor_of(turn, Roster(consumer))));
    for (const auto& [id, member] : consumer.members()) {
        const Subscription& subscription = member.subscription;
        auto& told = described.members.emplace_back();
        told.member_id = protocol::Text(id);
        if (subscription.instance_id) told.instance_id = protocol::Text(*subscription.instance_id);
        if (subscription.rack_id) told.rack_id = protocol::Text(*subscription.rack_id);
        told.member_epoch = member.progress.epoch;
        told.client_id = protocol::Text(subscription.client_id);
        told.client_host = protocol::Text(subscription.client_host);
        for (const std::string& topic : subscription.topics)
            told.subscribed_topic_names.push_back(protocol::Text(topic));
        told.subscribed_topic_regex = protocol::Text(subscription.regex);
        for (AssignedTopic& topic : held_partitions(member.progress))
            tell(told.assignment, image, topic.topic_id, std::move(topic.partitions));
        if (const SharedAssignment target = consumer.target_of(id))
            for (const AssignedTopic& topic : *target)
                tell(told.target_assignment, image, topic.topic_id, topic.partitions);
        told.member_type = member.is_classic() ? classic_member_type : consumer_member_type;
    }
    return described;
}

}  // namespace moldau::coordinator::consumer

namespace moldau::coordinator {

protocol::ErrorCode ConsumerGroup::check_fetch(const std::optional<protocol::Text>& member_id,
                                               std::int32_t epoch) const {
    if (!member_id && epoch < 0) return protocol::ErrorCode::none;
    const ConsumerMember* member = find(member_id ? member_id->view() : std::string_view());
    if (member == nullptr) return protocol::ErrorCode::unknown_member_id;
    return epoch == member->progress.epoch ? protocol::ErrorCode::none : consumer::stale(*member);
}

}  // namespace moldau::coordinator
