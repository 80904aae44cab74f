#include "migration.h"

#include <algorithm>
#include <set>

#include "../classic/classic_protocol.h"
#include "../records.h"
#include "consumer_records.h"
#include "embedded_protocol.h"
#include "roster.h"

namespace moldau::coordinator::consumer {
namespace {

std::optional<EmbeddedSubscription> said_by(const Member& member, const ClassicGroup& classic,
                                            const metadata::Image& image) {
    ByteView metadata = member.metadata_of(classic.protocol().value_or(""));
    if (metadata.empty() && !member.protocols.empty()) metadata = member.protocols.front().metadata;
    return read_subscription(metadata, image);
}

/// Adds the partitions that no member has. Apache Kafka cannot load a group in which two members have the same one.
void add_free(MemberProgress& progress, const ConsumerGroup& group, const TopicId& topic,
              std::span<const PartitionIndex> partitions) {
    for (const PartitionIndex index : partitions) {
        if (group.is_held(topic, index) || find_partition(progress.assigned, topic, index) != nullptr) continue;
        auto& assigned = progress.assigned[topic];
        assigned.insert(std::ranges::lower_bound(assigned, index, {}, &AssignedPartition::index),
                        {index, progress.epoch});
    }
}

Subscription subscription_of(const Member& member, const EmbeddedSubscription& said) {
    return {.instance_id = member.instance_id,
            .rack_id = said.rack_id,
            .client_id = member.client_id,
            .client_host = member.client_host,
            .topics = said.topics,
            .rebalance_timeout_ms = member.rebalance_timeout_ms,
            .classic = ClassicMembership{member.session_timeout_ms, member.protocols}};
}

/// Returns false if what the member says of itself, or was assigned, cannot be read.
bool add_member(ConsumerGroup& converted, const Group& group, const Member& member, const metadata::Image& image) {
    const ClassicGroup& classic = group.classic;
    const auto said = said_by(member, classic, image);
    const StoredMember* stored = classic.keeps_assignments() ? group.stored_member(member.id) : nullptr;
    const auto assignment = read_assignment(stored == nullptr ? ByteView() : ByteView(stored->assignment), image);
    if (!said || !assignment) return false;
    MemberProgress progress{.epoch = classic.generation(), .previous_epoch = classic.generation()};
    for (const AssignedTopic& topic : *assignment) add_free(progress, converted, topic.topic_id, topic.partitions);
    converted.set_subscription(member.id, subscription_of(member, *said));
    // The classic leader may have assigned a partition twice.
    converted.set_target(member.id, std::make_shared<const Assignment>(held_partitions(progress)));
    converted.set_progress(member.id, std::move(progress));
    return true;
}

/// Cooperative consumers go on reading during a round: what a member owned when it joined may be its own until it joins
/// again, unless another member has been assigned it since. Requires: the assignments of all members are in the group.
void add_owned(ConsumerGroup& converted, const ClassicGroup& classic, const Member& member,
               const metadata::Image& image) {
    const auto said = said_by(member, classic, image);
    MemberProgress progress = converted.find(member.id)->progress;
    for (const auto& topic : *said->owned) add_free(progress, converted, topic.topic_id, topic.partitions);
    converted.set_progress(member.id, std::move(progress));
}

/// Whether members have all partitions of the topics to which they subscribe.
bool is_fully_assigned(const ConsumerGroup& group, const metadata::Image& image) {
    std::set<std::string_view> topics;
    for (const auto& [id, member] : group.members())
        topics.insert(member.subscription.topics.begin(), member.subscription.topics.end());
    return std::ranges::all_of(topics, [&](const std::string_view name) {
        const metadata::TopicPtr topic = image.find_topic(name);
        if (topic == nullptr) return true;
        for (PartitionIndex index(0); index.value() < static_cast<std::int32_t>(topic->partitions.size()); ++index)
            if (!group.is_held(topic->id, index)) return false;
        return true;
    });
}

void write(Turn& turn, std::string_view group_id, const ConsumerGroup& group) {
    auto& records = turn.out.records;
    for (const auto& [id, member] : group.members())
        records.push_back(write_subscription(group_id, id, member.subscription));
    records.push_back(write_epoch(group_id, group.epoch(), group.metadata_hash()));
    for (const auto& [id, target] : group.targets()) records.push_back(write_target(group_id, id, *target));
    records.push_back(write_target_epoch(group_id, group.target_epoch(), group.target_computed_at()));
    for (const auto& [id, member] : group.members()) records.push_back(write_progress(group_id, id, member.progress));
}

}  // namespace

std::unique_ptr<ConsumerGroup> upgrade(Turn& turn, Group& group) {
    const ConsumerGroupOptions& options = turn.options.consumer;
    const ClassicGroup& classic = group.classic;
    const metadata::Image& image = *turn.context.image;
    if (!options.allows_upgrade || !classic.is_of_consumers() ||
        classic.members().size() > static_cast<std::size_t>(options.max_size))
        return nullptr;
    auto converted = std::make_unique<ConsumerGroup>();
    for (const auto& [id, member] : classic.members())
        if (!add_member(*converted, group, member, image)) return nullptr;
    // The hash 0 has the group assigned anew at once. Otherwise a static member that returns with the other protocol
    // would change nothing, and partitions without a member would stay without one.
    const bool is_settled = classic.is(GroupState::stable) && is_fully_assigned(*converted, image);
    const std::uint64_t hash = is_settled ? Roster(*converted).metadata_hash(image, Regexes(*converted)) : 0;
    for (const auto& [id, member] : classic.members()) add_owned(*converted, classic, member, image);
    converted->set_target_epoch(classic.generation(), Timestamp(0));
    converted->set_epoch(classic.generation(), hash, turn.context.wall_time);

    // Also if the group has no record yet: the replay of the tombstone removes the classic members.
    turn.out.records.push_back(group_tombstone(group.id));
    write(turn, group.id, *converted);
    classic::break_off(turn, group);
    for (const auto& [id, member] : classic.members())
        turn.set_timer(session_key(group.id, id), member.session_timeout_ms);
    turn.out.note("group {} becomes a consumer group, members of the classic protocol: {}", group.id,
                  classic.members().size());
    return converted;
}

bool can_downgrade(const Turn& turn, const ConsumerGroup& group, std::span<const std::string> leaving) {
    std::size_t staying = 0;
    for (const auto& [id, member] : group.members()) {
        if (std::ranges::find(leaving, id) != leaving.end()) continue;
        if (!member.is_classic()) return false;
        ++staying;
    }
    return staying > 0 && turn.options.consumer.allows_downgrade &&
           staying <= static_cast<std::size_t>(turn.options.max_size);
}

void downgrade(Turn& turn, Group& group, std::span<const std::string> leaving) {
    const ConsumerGroup& consumer = *group.as<ConsumerGroup>();
    const metadata::Image& image = *turn.context.image;
    std::vector<classic::Convert> members;
    for (const auto& [id, member] : consumer.members()) {
        if (std::ranges::find(leaving, id) != leaving.end()) continue;
        const Subscription& subscription = member.subscription;
        Member converted{.id = id,
                         .instance_id = subscription.instance_id,
                         .client_id = subscription.client_id,
                         .client_host = subscription.client_host,
                         .rebalance_timeout_ms = subscription.rebalance_timeout_ms,
                         .session_timeout_ms = subscription.classic->session_timeout_ms,
                         .protocols = subscription.classic->offers};
        const auto said = read_subscription(subscription.classic->offers.front().metadata, image);
        // Not its target: a consumer that comes next must not get what this member has not given up.
        members.push_back({std::move(converted), write_assignment(held_partitions(member.progress),
                                                                  said ? said->version : std::int16_t{0}, image)});
    }
    consumer.remove(turn, group);
    turn.out.note("group {} becomes a classic group again, members: {}", group.id, members.size());
    classic::take_over(turn, group, consumer.epoch(), std::move(members));
}

}  // namespace moldau::coordinator::consumer
