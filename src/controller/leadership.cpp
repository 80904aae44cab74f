#include "leadership.h"

#include <algorithm>

#include <moldau/config/config_def.h>

#include "replicas.h"

namespace moldau::controller {
namespace {

using metadata::Partition;

/// The other requests wait while these elections are decided and replayed.
constexpr std::size_t max_elections_per_call = 500;

/// Calls `change(topic, index, partition)` for partitions that `concerned` selects, until there are enough records.
Records change_some(const metadata::Image& image, auto concerned, auto change) {
    Records records;
    for (const auto& [id, topic] : image.topics_by_id) {
        for (const auto& [index, partition] : topic->partitions) {
            if (!concerned(partition)) continue;
            if (auto record = change(*topic, index, partition)) records.push_back(*std::move(record));
            if (records.size() == max_elections_per_call) return records;
        }
    }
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

void LeaderChanges::add_to(Records& records, const std::function<bool(const Partition&)>& concerned) const {
    for (const auto& [id, topic] : image.topics_by_id) {
        std::optional<ElectionRules> rules;  // looked up once for a topic, and only if one of its partitions changes
        for (const auto& [index, partition] : topic->partitions) {
            if (!concerned(partition)) continue;
            if (!rules) rules = rules_of(image, config, *topic);
            Partition target = partition;
            BrokerChange change = broker;
            if (may_leave(partition, rules->min_in_sync)) {
                std::erase(target.isr, broker.leaves);
            } else {
                change.may_have_lost_data = false;
            }
            if (auto record = change_partition(image, id, index, std::move(target), *rules, change))
                records.push_back(*std::move(record));
        }
    }
}

bool leads_any_partition(const metadata::Image& image, NodeId broker) {
    for (const auto& [id, topic] : image.topics_by_id) {
        for (const auto& [index, partition] : topic->partitions) {
            if (partition.leader == broker) return true;
        }
    }
    return false;
}

Records balance_leaders(const metadata::Image& image, const metadata::ConfigView& config,
                        const std::function<bool(NodeId)>& may_lead) {
    return change_some(
        image,
        [&](const Partition& partition) {
            const NodeId preferred = preferred_leader(image, partition.replicas);
            return partition.leader != preferred && may_lead(preferred);
        },
        [&](const metadata::Topic& topic, PartitionIndex index, const Partition& partition) {
            return change_partition(image, topic.id, index, partition,
                                    rules_for(Election::preferred, image, config, topic));
        });
}

Records elect_missing_leaders(const metadata::Image& image, const metadata::ConfigView& config) {
    return change_some(
        image, [](const Partition& partition) { return partition.leader == no_node; },
        [&](const metadata::Topic& topic, PartitionIndex index, const Partition& partition) {
            return change_partition(image, topic.id, index, partition, rules_of(image, config, topic));
        });
}

}  // namespace moldau::controller
