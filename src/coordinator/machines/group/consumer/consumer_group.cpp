#include "consumer_group.h"

#include <algorithm>

namespace moldau::coordinator {

const AssignedPartition* find_partition(const AssignedByTopic& assigned, const TopicId& topic, PartitionIndex index) {
    const auto partitions = assigned.find(topic);
    if (partitions == assigned.end()) return nullptr;
    const auto found = std::ranges::lower_bound(partitions->second, index, {}, &AssignedPartition::index);
    return found != partitions->second.end() && found->index == index ? &*found : nullptr;
}

Assignment held_partitions(const MemberProgress& progress) {
    std::map<TopicId, std::vector<PartitionIndex>> held;
    for (const AssignedByTopic* part : {&progress.assigned, &progress.revoking})
        for (const auto& [topic, partitions] : *part)
            for (const AssignedPartition& partition : partitions) held[topic].push_back(partition.index);
    Assignment assignment;
    assignment.reserve(held.size());
    for (auto& [topic, partitions] : held) {
        std::ranges::sort(partitions);
        assignment.push_back({topic, std::move(partitions)});
    }
    return assignment;
}

SharedAssignment ConsumerGroup::target_of(std::string_view member_id) const {
    const auto found = targets_.find(member_id);
    return found == targets_.end() ? nullptr : found->second;
}

bool ConsumerGroup::is_subscribed_to(std::string_view topic) const {
    return std::ranges::any_of(members_,
                               [&](const auto& entry) {
                                   return std::ranges::binary_search(entry.second.subscription.topics, topic);
                               }) ||
           std::ranges::any_of(regexes_, [&](const auto& entry) { return entry.second.topics.contains(topic); });
}

std::string_view ConsumerGroup::state_name() const {
    if (members_.empty()) return "Empty";
    if (epoch_ > target_epoch_) return "Assigning";
    const bool is_stable = std::ranges::all_of(
        members_, [&](const auto& entry) { return entry.second.progress.has_reached(target_epoch_); });
    return is_stable ? "Stable" : "Reconciling";
}

void ConsumerGroup::set_epoch(std::int32_t epoch, std::uint64_t metadata_hash, Timestamp raised_at) {
    epoch_ = epoch;
    epoch_raised_at_ = raised_at;
    metadata_hash_ = metadata_hash;
}

void ConsumerGroup::set_target_epoch(std::int32_t epoch, Timestamp computed_at) {
    target_epoch_ = epoch;
    target_computed_at_ = computed_at;
}

void ConsumerGroup::set_target(std::string_view member_id, SharedAssignment target) {
    targets_.insert_or_assign(std::string(member_id), std::move(target));
}

void ConsumerGroup::set_subscription(std::string_view member_id, Subscription subscription) {
    ConsumerMember& member = members_[std::string(member_id)];
    forget_instance(member.subscription, member_id);
    if (subscription.instance_id) static_members_.insert_or_assign(*subscription.instance_id, std::string(member_id));
    member.subscription = std::move(subscription);
}

void ConsumerGroup::set_progress(std::string_view member_id, MemberProgress progress) {
    MemberProgress& current = members_[std::string(member_id)].progress;
    release(current.assigned);
    release(current.revoking);
    current = std::move(progress);
    hold(current.assigned);
    hold(current.revoking);
}

void ConsumerGroup::remove_member(std::string_view member_id) {
    const auto found = members_.find(member_id);
    if (found == members_.end()) return;
    release(found->second.progress.assigned);
    release(found->second.progress.revoking);
    forget_instance(found->second.subscription, member_id);
    members_.erase(found);
}

void ConsumerGroup::forget_instance(const Subscription& subscription, std::string_view member_id) {
    if (!subscription.instance_id) return;
    const auto holder = static_members_.find(*subscription.instance_id);
    if (holder != static_members_.end() && holder->second == member_id) static_members_.erase(holder);
}

void ConsumerGroup::hold(const AssignedByTopic& partitions) {
    for (const auto& [topic, assigned] : partitions)
        for (const AssignedPartition& partition : assigned) ++holders_[{topic, partition.index}];
}

void ConsumerGroup::release(const AssignedByTopic& partitions) {
    for (const auto& [topic, assigned] : partitions) {
        for (const AssignedPartition& partition : assigned) {
            const auto found = holders_.find({topic, partition.index});
            if (--found->second == 0) holders_.erase(found);
        }
    }
}

}  // namespace moldau::coordinator
