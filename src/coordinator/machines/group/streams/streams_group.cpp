#include "streams_group.h"

#include <algorithm>
#include <utility>

#include <moldau/base/assert.h>

#include "../group_invariants.h"

namespace moldau::coordinator::streams {

std::span<const Holder> StreamsGroup::holders_of(std::string_view subtopology, PartitionIndex partition) const {
    const std::vector<Holder>* holders = find_task(holders_, subtopology, partition);
    return holders == nullptr ? std::span<const Holder>() : *holders;
}

std::string_view StreamsGroup::state_name() const {
    if (members_.empty()) return "Empty";
    if (topology_ == nullptr || topology_->epoch() != epoch_.validated_topology_epoch) return "NotReady";
    if (epoch_.epoch > target_epoch_) return "Assigning";
    const bool is_stable = std::ranges::all_of(
        members_, [&](const auto& entry) { return entry.second.progress.has_reached(target_epoch_); });
    return is_stable ? "Stable" : "Reconciling";
}

bool StreamsGroup::is_subscribed_to(std::string_view topic) const {
    return !members_.empty() && topology_ != nullptr && topology_->reader_of(topic) != nullptr;
}

void StreamsGroup::set_metadata(const std::string& member_id, MemberMetadata metadata) {
    StreamsMember& member = members_[member_id];
    forget_instance(member.metadata, member_id);
    if (metadata.instance_id) static_members_.insert_or_assign(*metadata.instance_id, member_id);
    member.metadata = std::move(metadata);
}

void StreamsGroup::set_progress(StreamsMember& member, Progress progress) {
    for (const Tasks* tasks : {&member.progress.assigned, &member.progress.revoking}) {
        tasks->for_each([&](Role role, const std::string& subtopology, PartitionIndex partition, std::int32_t) {
            auto& partitions = holders_[subtopology];
            std::erase(partitions[partition], Holder{&member, role});
            if (partitions[partition].empty()) partitions.erase(partition);
            if (partitions.empty()) holders_.erase(subtopology);
        });
    }
    member.progress = std::move(progress);
    for (const Tasks* tasks : {&member.progress.assigned, &member.progress.revoking}) {
        tasks->for_each([&](Role role, const std::string& subtopology, PartitionIndex partition, std::int32_t) {
            holders_[subtopology][partition].push_back({&member, role});
        });
    }
}

void StreamsGroup::remove_member(const std::string& member_id) {
    const auto found = members_.find(member_id);
    if (found == members_.end()) return;
    set_progress(found->second, {});
    forget_instance(found->second.metadata, member_id);
    members_.erase(found);
    soft_.task_offsets.erase(member_id);
    if (members_.empty()) soft_.shutdown_requester.reset();
}

void StreamsGroup::forget_instance(const MemberMetadata& metadata, std::string_view member_id) {
    if (!metadata.instance_id) return;
    // Another member may have taken the instance over.
    const auto holder = static_members_.find(*metadata.instance_id);
    if (holder != static_members_.end() && holder->second == member_id) static_members_.erase(holder);
}

void StreamsGroup::check_invariants(const Group& group, const Timers& timers) const {
    MOLDAU_ASSERT(target_epoch_ <= epoch_.epoch);
    std::size_t held = 0;
    for (const auto& [member_id, member] : members_) {
        assert_instance_held(*this, member.metadata.instance_id, member_id);
        // A member that falls silent, or keeps revoked tasks, loses its tasks.
        MOLDAU_ASSERT(timers.is_set({TimerKey::Kind::session, group.id, member_id}));
        MOLDAU_ASSERT(member.progress.revoking.empty() ||
                      timers.is_set({TimerKey::Kind::rebalance, group.id, member_id}));
        for (const Tasks* tasks : {&member.progress.assigned, &member.progress.revoking})
            tasks->for_each([&](Role, const std::string&, PartitionIndex, std::int32_t) { ++held; });
    }
    std::size_t indexed = 0;
    for (const auto& [subtopology, partitions] : holders_) {
        for (const auto& [partition, holders] : partitions) {
            const bool has_one_active_owner = std::ranges::count(holders, Role::active, &Holder::role) <= 1;
            MOLDAU_ASSERT(has_one_active_owner);
            indexed += holders.size();
        }
    }
    MOLDAU_ASSERT(indexed == held);
}

}  // namespace moldau::coordinator::streams
