#include "cluster_metrics.h"

#include <algorithm>
#include <vector>

#include <moldau/metadata/topic_rules.h>

namespace moldau::monitor {

using metrics::Type;

namespace {

void add_lags(Page& page, const protocol::DescribeQuorumResponse::PartitionData& partition) {
    Page::Labeled lags;
    for (const auto* replicas : {&partition.current_voters, &partition.observers})
        for (const auto& replica : *replicas)
            lags.emplace_back(std::to_string(replica.replica_id.value()),
                              std::max<std::int64_t>(partition.high_watermark - replica.log_end_offset, 0));
    page.add_labeled("moldau_quorum_lag_records",
                     "Committed metadata records that a node has not fetched yet, as the active controller sees it.",
                     "node", std::move(lags));
}

}  // namespace

runtime::Task<std::optional<QuorumNumbers>> read_quorum(runtime::Shard& home, node::Node& node) {
    const std::optional<node::QuorumStatus> own = co_await node.quorum_status();
    if (!own) co_return std::nullopt;
    protocol::DescribeQuorumResponse described = co_await node.describe_quorum(home, true);
    co_return QuorumNumbers{*own, std::move(described.topics.front().partitions.front())};
}

void add_quorum_metrics(Page& page, const std::optional<QuorumNumbers>& quorum) {
    page.add("moldau_active_controller", Type::gauge, "1 if this node's controller is the active one.",
             quorum && quorum->own.is_leader ? 1 : 0);
    if (!quorum) return;
    const auto& partition = quorum->described;
    page.add("moldau_quorum_leader", Type::gauge, "Node whose controller is active; -1 if this node knows none.",
             partition.leader_id.value());
    page.add("moldau_quorum_epoch", Type::gauge, "Epoch of the metadata quorum, which grows with each election.",
             partition.leader_epoch.value());
    page.add_labeled("moldau_quorum_role", "1 for this node's role in the metadata quorum.", "role",
                     {{std::string(quorum->own.role), 1}});
    page.add("moldau_quorum_log_end_offset", Type::gauge, "Offset after this node's last metadata record.",
             quorum->own.log_end.value());
    if (!quorum->own.is_leader) return;
    add_lags(page, partition);
    page.add("moldau_quorum_voters", Type::gauge, "Controllers that vote.", quorum->own.voters);
    page.add("moldau_quorum_high_watermark", Type::gauge, "Offset after the last committed metadata record.",
             quorum->own.high_watermark.value());
}

void add_broker_counts(Page& page, const metadata::Image& image) {
    const auto active = std::ranges::count_if(image.brokers, [](const auto& each) { return each.second.active(); });
    page.add("moldau_brokers", Type::gauge, "Registered brokers of the cluster.", image.brokers.size());
    page.add("moldau_active_brokers", Type::gauge, "Brokers that serve clients.", active);
}

runtime::Task<void> add_rule_metrics(Page& page, runtime::Shard& home, const metadata::Image& image,
                                     const metadata::ConfigView& config) {
    const metadata::TopicRules rules(image);
    std::map<std::string, std::uint64_t> counts;
    for (const std::string& rule : rules.names()) counts[rule] = 0;
    if (counts.empty()) co_return;
    for (const auto& [name, topic] : image.topics_by_name) {
        if (home.charge(scraping, 10 + topic->partitions.size() / 10)) co_await runtime::next_slice(home);
        std::set<std::string> broken;
        for (const metadata::RuleViolation& each : rules.check(facts_of(*topic, config))) broken.insert(each.rule);
        for (const std::string& rule : broken) ++counts[rule];
    }
    page.add_labeled("moldau_rule_violating_topics", "Existing topics that break the rule.", "rule",
                     {counts.begin(), counts.end()});
}

}  // namespace moldau::monitor
