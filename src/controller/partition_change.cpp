#include "partition_change.h"

#include <algorithm>

#include <moldau/base/assert.h>
#include <moldau/metadata/enforced_settings.h>

#include "reassignment.h"
#include "replicas.h"

namespace moldau::controller {
namespace {

using metadata::LeaderRecoveryState;
using metadata::Partition;

constexpr std::int16_t metadata_version_without_epoch_per_shrink = 12;  // 3.6-IV0

struct Elected {
    NodeId leader = no_node;
    bool is_clean = true;
};

bool is_alive(const metadata::Image& image, NodeId node, BrokerChange change) {
    if (node == change.leaves) return false;
    const metadata::BrokerRegistration* broker = image.find_broker(node);
    return broker != nullptr && (broker->active() || node == change.arrives);
}

/// Returns the replicas that have all committed records although they are not in sync.
std::vector<NodeId> eligible_leaders(const Partition& before, const Partition& after, ElectionRules rules,
                                     BrokerChange change) {
    if (after.isr.size() >= rules.min_in_sync) return {};
    std::vector<NodeId> eligible = before.elr;
    std::ranges::copy(without(before.isr, before.elr), std::back_inserter(eligible));
    eligible = without(std::move(eligible), after.isr);
    // A replica that a reassignment removes deletes its records.
    if (rules.extends_kafka) std::erase_if(eligible, [&](NodeId node) { return !contains(after.replicas, node); });
    if (change.may_have_lost_data) std::erase(eligible, change.leaves);
    if (std::ranges::is_permutation(eligible, before.elr)) return before.elr;
    std::ranges::sort(eligible);
    return eligible;
}

/// `before` has the last known leader, `after` all else.
Elected elect(const metadata::Image& image, const Partition& before, const Partition& after, Election election,
              BrokerChange change) {
    const auto alive = [&](NodeId node) { return is_alive(image, node, change); };
    const auto available = [&](NodeId node) {
        return alive(node) && is_online(*image.find_broker(node), directory_of(after, node));
    };
    const std::vector<NodeId>& candidates = after.isr.empty() ? after.elr : after.isr;
    const auto may_lead = [&](NodeId node) { return contains(candidates, node) && available(node); };
    const std::vector<NodeId>& replicas = after.replicas;
    const bool may_stay = may_lead(after.leader);
    if (election != Election::preferred && may_stay) return {after.leader};
    const auto is_suited = [&](NodeId node) {
        return may_lead(node) && (change.avoided == nullptr || !change.avoided->contains(node));
    };
    if (const NodeId first = preferred_leader(image, replicas); is_suited(first)) return {first};
    const std::set<NodeId> drained = metadata::drained_brokers(image);
    if (may_stay && !drained.contains(after.leader)) return {after.leader};
    for (const NodeId node : replicas)
        if (is_suited(node) && !drained.contains(node)) return {node};
    for (const NodeId node : replicas)
        if (may_lead(node) && !drained.contains(node)) return {node};
    if (may_stay) return {after.leader};
    if (const auto found = std::ranges::find_if(replicas, may_lead); found != replicas.end()) return {*found};
    // All may have lost records. The last leader or a crashed replica has the most.
    if (uses_eligible_leaders(image) && candidates.empty() && before.last_known_elr.size() == 1) {
        const NodeId last_leader = before.last_known_elr.front();
        if (contains(replicas, last_leader) && available(last_leader)) return {last_leader, false};
    }
    if (election != Election::unclean) return {};
    auto found = std::ranges::find_if(replicas, available);
    // A broker whose disk was replaced has an empty log, which is better than none.
    if (found == replicas.end()) found = std::ranges::find_if(replicas, alive);
    return found == replicas.end() ? Elected{} : Elected{*found, false};
}

/// Makes the elected replica the only one in sync, if it was not.
void apply(const metadata::Image& image, Elected elected, Partition& partition) {
    if (!elected.is_clean) {
        partition.isr = {elected.leader};
        partition.elr.clear();
        move_to_present_directory(image, partition, elected.leader);
        partition.leader_recovery_state = LeaderRecoveryState::recovering;
    } else if (contains(partition.elr, elected.leader)) {
        partition.isr = {elected.leader};
        std::erase(partition.elr, elected.leader);
    }
}

/// While a partition has no leader, `last_known_elr` holds its last one.
void note_last_leader(const Partition& before, protocol::PartitionChangeRecord& record) {
    const bool has_last_leader = !before.last_known_elr.empty();
    if (record.leader == no_node && before.leader != no_node && !has_last_leader) {
        record.last_known_elr = {before.leader};
    } else if (record.leader >= NodeId(0) && has_last_leader) {
        record.last_known_elr.emplace();
    }
}

bool is_candidate(const Partition& partition, NodeId node) {
    return contains(partition.isr, node) || contains(partition.elr, node);
}

/// A replica that would be eligible but for its crash takes the last leader's place in `last_known_elr`, until records
/// are committed again. It leads if the remaining replica loses its volume.
void note_crashed_replica(const metadata::Image& image, const Partition& before, const Partition& after,
                          std::size_t min_in_sync, BrokerChange change, protocol::PartitionChangeRecord& record) {
    const NodeId crashed = change.leaves;
    const auto is_fallback = [&](NodeId node) {
        const metadata::BrokerRegistration* broker = image.find_broker(node);
        return !is_candidate(after, node) && broker != nullptr && contains(after.replicas, node) &&
               is_online(*broker, directory_of(after, node));
    };
    if (after.isr.size() >= min_in_sync) {
        const bool has_leader = before.leader != no_node && record.leader != no_node;
        if (has_leader && !before.last_known_elr.empty()) record.last_known_elr.emplace();
    } else if (change.may_have_lost_data && is_candidate(before, crashed) && is_fallback(crashed)) {
        record.last_known_elr = {crashed};
    } else if (before.last_known_elr.size() == 1 && is_fallback(before.last_known_elr.front())) {
        record.last_known_elr.reset();  // also if the remaining replica is elected again
    }
}

/// A new epoch makes followers compare their logs with the leader's, and stops replicas that were removed.
bool needs_new_epoch(const Partition& before, const Partition& after, std::int16_t metadata_version) {
    if (!contains_all(after.replicas, before.replicas)) return true;
    return metadata_version < metadata_version_without_epoch_per_shrink && !after.isr.empty() &&
           !contains_all(after.isr, before.isr);
}

void set_if_changed(auto& field, const auto& before, const auto& after) {
    if (before != after) field = after;
}

}  // namespace

NodeId preferred_leader(const metadata::Image& image, const std::vector<NodeId>& replicas) {
    const std::set<NodeId> drained = metadata::drained_brokers(image);
    const auto found = std::ranges::find_if(replicas, [&drained](NodeId node) { return !drained.contains(node); });
    return found == replicas.end() ? replicas.front() : *found;
}

bool uses_eligible_leaders(const metadata::Image& image) {
    return image.feature_level(metadata::elr_version_feature) > 0;
}

std::optional<VersionedRecord> change_partition(const metadata::Image& image, const TopicId& topic,
                                                PartitionIndex index, Partition target, ElectionRules rules,
                                                BrokerChange change) {
    const Partition* before = image.find_partition(topic, index);
    MOLDAU_ASSERT(before != nullptr);
    const bool with_eligible_leaders = uses_eligible_leaders(image);
    complete_reassignment(image, target);
    if (with_eligible_leaders) target.elr = eligible_leaders(*before, target, rules, change);
    const Elected elected = elect(image, *before, target, rules.election, change);
    apply(image, elected, target);
    if (!with_eligible_leaders) target.elr.clear();

    protocol::PartitionChangeRecord record;
    record.topic_id = topic;
    record.partition_id = index;
    const protocol::PartitionChangeRecord without_change = record;
    // The record raises the leader epoch whenever it names a leader, even the present one.
    if (elected.leader != before->leader || needs_new_epoch(*before, target, image.metadata_version()))
        record.leader = elected.leader;
    // Without eligible leaders, the last in-sync replica stays one, so that it can lead again when it is back.
    if (with_eligible_leaders || !target.isr.empty()) set_if_changed(record.isr, before->isr, target.isr);
    set_if_changed(record.eligible_leader_replicas, before->elr, target.elr);
    if (with_eligible_leaders) note_last_leader(*before, record);
    if (rules.extends_kafka && elected.is_clean)
        note_crashed_replica(image, *before, target, rules.min_in_sync, change, record);
    set_if_changed(record.replicas, before->replicas, target.replicas);
    set_if_changed(record.adding_replicas, before->adding_replicas, target.adding_replicas);
    set_if_changed(record.removing_replicas, before->removing_replicas, target.removing_replicas);
    if (image.metadata_version() >= metadata_version_with_directories)
        set_if_changed(record.directories, before->directories, target.directories);
    if (target.leader_recovery_state != before->leader_recovery_state)
        record.leader_recovery_state = static_cast<std::int8_t>(target.leader_recovery_state);
    if (record == without_change) return std::nullopt;
    return metadata::versioned(std::move(record), image.metadata_version());
}

void add_change(VersionedRecord change, metadata::ImageBuilder& state, Records& records) {
    const auto replayed = state.replay(change.record);
    MOLDAU_ASSERT(replayed.has_value());
    records.push_back(std::move(change));
}

}  // namespace moldau::controller
