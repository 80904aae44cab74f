#include "leadership.h"

#include <algorithm>

#include <moldau/config/config_def.h>
#include <moldau/metadata/enforced_settings.h>

#include "replicas.h"

namespace moldau::controller {
namespace {

using metadata::Partition;
using metadata::PartitionMarks;

/// Calls `change(topic, index, partition)` for the next partitions of `scan` that have one of `marks`.
Records change_some(const metadata::Image& image, PartitionMarks marks, Scan& scan, auto change) {
    Records records;
    scan.visits = 0;
    const auto visit = [&](const metadata::Topic& topic, const PartitionIndex* after) {
        for (const auto& [index, partition] : topic.partitions.matching(marks, after)) {
            if (auto record = change(topic, index, partition)) records.push_back(*std::move(record));
            scan.last = {topic.id, index};
            if (++scan.visits == scan.max_visits) return false;
        }
        return true;
    };
    const auto last = scan.last;
    const metadata::TopicPtr begun = last ? image.find_topic(last->first) : nullptr;
    if (begun && !visit(*begun, &last->second)) return records;
    for (const auto& [id, topic] : image.topics_by_id.matching(marks, last ? &last->first : nullptr))
        if (!visit(*topic, nullptr)) return records;
    scan.is_complete = true;
    return records;
}

}  // namespace

ElectionRules rules_for(Election election, const metadata::Image& image, const metadata::ConfigView& config,
                        const metadata::Topic& topic) {
    ElectionRules rules{.election = election};
    if (!uses_eligible_leaders(image)) return rules;
    const std::size_t replicas = topic.partitions.begin()->second.replicas.size();
    const std::int64_t configured = metadata::parse_integer(*config.topic_value(topic.name, "min.insync.replicas"));
    rules.min_in_sync = std::min(static_cast<std::size_t>(configured), replicas);
    rules.extends_kafka = true;
    return rules;
}

ElectionRules rules_of(const metadata::Image& image, const metadata::ConfigView& config, const metadata::Topic& topic) {
    const auto allowed = config.topic_value(topic.name, "unclean.leader.election.enable");
    const bool is_allowed = allowed && metadata::parse_boolean(*allowed);
    return rules_for(is_allowed ? Election::unclean : Election::clean, image, config, topic);
}

bool LeaderChanges::may_leave(const Partition& partition, std::size_t min_in_sync) const {
    const auto could_lead = [this](NodeId node) { return node != broker.leaves && (!is_there || is_there(node)); };
    if (std::ranges::any_of(partition.isr, could_lead)) return true;
    if (!uses_eligible_leaders(image)) return false;
    const bool stays_eligible = !broker.may_have_lost_data && partition.isr.size() <= min_in_sync;
    return stays_eligible || !is_there || std::ranges::any_of(partition.elr, could_lead);
}

Steps LeaderChanges::leave_in_sync_replicas() {
    return apply(PartitionMarks::candidate(broker.leaves),
                 [id = broker.leaves](const Partition& partition) { return contains(partition.isr, id); });
}

Steps LeaderChanges::apply(PartitionMarks marks, std::function<bool(const Partition&)> concerned) {
    Records without_leader;
    for (const auto& [id, topic] : image.topics_by_id.matching(marks)) {
        std::optional<ElectionRules> rules;  // looked up once for a topic, and only if one of its partitions changes
        for (const auto& [index, partition] : topic->partitions.matching(marks)) {
            if (!concerned(partition)) {
                co_yield Effort{};
                continue;
            }
            if (!rules) rules = rules_of(image, config, *topic);
            Partition target = partition;
            BrokerChange change = broker;
            if (may_leave(partition, rules->min_in_sync)) {
                std::erase(target.isr, broker.leaves);
            } else {
                change.may_have_lost_data = false;
            }
            auto record = change_partition(image, id, index, std::move(target), *rules, change);
            if (record) ++record_count;
            if (record && std::get<protocol::PartitionChangeRecord>(record->record).leader == no_node)
                without_leader.push_back(*std::exchange(record, std::nullopt));
            co_yield std::move(record);
        }
    }
    if (without_leader.empty()) co_return;
    // Only the unfencing of the broker gives these a leader again, so they come with the record that fences it.
    co_yield Grouping::together;
    co_yield std::move(without_leader);
}

Steps withdraw(const metadata::Image& image, const metadata::ConfigView& config, const std::set<NodeId>& leaving,
               const std::set<NodeId>& avoided, std::function<bool(NodeId)> is_there) {
    PartitionMarks marks;
    for (const NodeId broker : leaving) marks = marks | PartitionMarks::candidate(broker);
    const auto leaves = [&leaving](NodeId node) { return leaving.contains(node); };
    const auto stays = [&](NodeId node) { return !leaves(node) && !avoided.contains(node) && is_there(node); };
    for (const auto& [id, topic] : image.topics_by_id.matching(marks)) {
        const ElectionRules rules = rules_for(Election::clean, image, config, *topic);
        for (const auto& [index, partition] : topic->partitions.matching(marks)) {
            const auto first = std::ranges::find_if(partition.isr, leaves);
            std::optional<VersionedRecord> record;
            if (first != partition.isr.end() && std::ranges::any_of(partition.isr, stays)) {
                const NodeId gone = leaves(partition.leader) ? partition.leader : *first;
                Partition target = partition;
                std::erase(target.isr, gone);
                record =
                    change_partition(image, id, index, std::move(target), rules, {.leaves = gone, .avoided = &avoided});
            }
            if (record && std::get<protocol::PartitionChangeRecord>(record->record).leader == no_node) record.reset();
            co_yield std::move(record);
        }
    }
}

bool leads_any_partition(const metadata::Image& image, NodeId broker) {
    const PartitionMarks marks = PartitionMarks::candidate(broker);
    for (const auto& [id, topic] : image.topics_by_id.matching(marks)) {
        for (const auto& [index, partition] : topic->partitions.matching(marks)) {
            if (partition.leader == broker) return true;
        }
    }
    return false;
}

Records balance_leaders(const metadata::Image& image, const metadata::ConfigView& config, Scan& scan,
                        const std::function<bool(NodeId)>& may_lead) {
    PartitionMarks marks = PartitionMarks::displaced();
    for (const NodeId drained : metadata::drained_brokers(image)) marks = marks | PartitionMarks::candidate(drained);
    const auto elect = [&](const metadata::Topic& topic, PartitionIndex index, const Partition& partition) {
        const NodeId preferred = preferred_leader(image, partition.replicas);
        if (partition.leader == preferred || !may_lead(preferred)) return std::optional<VersionedRecord>();
        return change_partition(image, topic.id, index, partition,
                                rules_for(Election::preferred, image, config, topic));
    };
    return change_some(image, marks, scan, elect);
}

Records elect_missing_leaders(const metadata::Image& image, const metadata::ConfigView& config, Scan& scan) {
    return change_some(image, PartitionMarks::leaderless(), scan,
                       [&](const metadata::Topic& topic, PartitionIndex index, const Partition& partition) {
                           return change_partition(image, topic.id, index, partition, rules_of(image, config, topic));
                       });
}

}  // namespace moldau::controller
