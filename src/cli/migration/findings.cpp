#include "migration/findings.h"

#include <algorithm>
#include <set>

#include <fmt/ranges.h>

#include <moldau/config/java_classes.h>
#include <moldau/config/supported.h>
#include <moldau/metadata/configs.h>
#include <moldau/metadata/feature_levels.h>

namespace moldau::cli {
namespace {

/// Returns the first few names.
std::string some_of(const std::vector<std::string>& names) {
    constexpr std::size_t max_names = 5;
    const auto first = std::span(names).first(std::min(names.size(), max_names));
    const std::string more = names.size() > max_names ? fmt::format(" and {} more", names.size() - max_names) : "";
    return fmt::format("{}{}", fmt::join(first, ", "), more);
}

void judge_features(const MigrationFacts& facts, MigrationFindings& findings) {
    for (const auto& [name, feature] : facts.features) {
        const metadata::FeatureRange* known = metadata::find_feature_range(name);
        const std::int16_t most = known == nullptr ? std::int16_t{0} : known->max_version;
        if (feature.finalized <= most) continue;
        findings.obstacles.push_back(
            name == metadata::metadata_version_feature
                ? fmt::format("metadata.version is {}, and this release of Moldau knows levels up to {}. Use a newer "
                              "release of Moldau",
                              feature.finalized, most)
                : fmt::format(
                      "the feature {0} has level {1}, and Moldau knows levels up to {2}. Run: kafka-features.sh "
                      "--bootstrap-server {3} downgrade --feature {0}={2}",
                      name, feature.finalized, most, facts.bootstrap_server));
    }
}

void judge_files(const MigrationFacts& facts, MigrationFindings& findings) {
    std::map<std::string, std::set<NodeId>> obstacles;
    std::set<std::string> without_effect;
    std::set<std::string> skipped_classes;
    for (auto [id, file] : facts.broker_files) {
        const metadata::PropertiesReview review = metadata::review_properties(file);
        without_effect.insert(review.ignored.begin(), review.ignored.end());
        without_effect.insert(review.later.begin(), review.later.end());
        for (const metadata::ForeignClass& each : metadata::find_foreign_classes(file)) {
            without_effect.erase(each.key);
            if (each.role == metadata::ForeignClass::Role::optional) {
                skipped_classes.insert(each.message);
            } else {
                obstacles[each.message].insert(id);
            }
        }
        for (const std::string& error : review.errors) obstacles[error].insert(id);
        if (!review.errors.empty()) continue;
        file.insert_or_assign("node.id", fmt::to_string(id));
        metadata::normalise(file);
        for (const Error& error : metadata::unsupported_settings(file)) obstacles[error.message].insert(id);
    }
    for (const auto& [message, brokers] : obstacles)
        findings.obstacles.push_back(
            fmt::format("broker{} {}: {}", brokers.size() > 1 ? "s" : "", fmt::join(brokers, ", "), message));
    findings.notes.insert(findings.notes.end(), skipped_classes.begin(), skipped_classes.end());
    if (!without_effect.empty())
        findings.notes.push_back(fmt::format("these settings have no effect in Moldau and may stay in the files: {}",
                                             fmt::join(without_effect, ", ")));
}

/// DescribeConfigs hides the plugin's own settings.
void judge_tiering(const MigrationFacts& facts, MigrationFindings& findings) {
    const bool has_known_plugin = std::ranges::all_of(facts.broker_files, [](const auto& each) {
        const auto plugin = each.second.find("remote.log.storage.manager.class.name");
        return plugin != each.second.end() && plugin->second.starts_with("io.aiven.kafka.tieredstorage.");
    });
    if (has_known_plugin) {
        findings.notes.push_back(fmt::format(
            "these topics use tiered storage: {}. Run 'moldau remote check --config FILE' with each broker's "
            "file, because Moldau cannot use all settings of the plugin (docs/operating/tiering.md)",
            some_of(facts.tiered_topics)));
    } else {
        findings.obstacles.push_back(
            fmt::format("Moldau reads only the objects of Aiven's plugin, and these topics use another tiered storage: "
                        "{}. Keep their replicas on brokers of Apache Kafka, or copy them with 'moldau mirror'",
                        some_of(facts.tiered_topics)));
    }
}

std::size_t required_in_sync(const ReplicationTargets& targets, const std::string& topic, std::size_t replicas) {
    return std::min<std::size_t>(value_at(targets.min_insync_replicas, topic).value_or(1), replicas);
}

void judge_replication(const MigrationFacts& facts, MigrationFindings& findings) {
    std::vector<std::string> fragile;
    for (const auto& [name, topic] : facts.cluster.topics) {
        const auto has_no_spare = [&](const auto& each) {
            const std::size_t replicas = each.second.replicas.size();
            return required_in_sync(facts.targets, name, replicas) == replicas;
        };
        if (std::ranges::any_of(topic.partitions, has_no_spare)) fragile.push_back(name);
    }
    if (!fragile.empty())
        findings.notes.push_back(fmt::format(
            "these topics have no more replicas than min.insync.replicas, so they reject writes with acks=all while "
            "one of their brokers restarts: {}. 'moldau topic alter --replication-factor' adds replicas",
            some_of(fragile)));
}

}  // namespace

MigrationFindings judge_migration(const MigrationFacts& facts) {
    MigrationFindings findings;
    const auto version = facts.features.find(std::string(metadata::metadata_version_feature));
    if (version == facts.features.end() || version->second.finalized == 0) {
        findings.obstacles.emplace_back(
            "the cluster uses ZooKeeper. Migrate it to KRaft with Apache Kafka 3.9 first, or copy it into a new "
            "cluster with 'moldau mirror' (docs/operating/mirroring.md)");
        return findings;
    }
    constexpr std::int16_t metadata_version_3_7 = 19;
    if (version->second.finalized < metadata_version_3_7)
        findings.obstacles.push_back(
            fmt::format("metadata.version is older than 3.7. Upgrade all nodes to Apache Kafka 3.9 or later, then run: "
                        "kafka-features.sh --bootstrap-server {} upgrade --metadata 3.9",
                        facts.bootstrap_server));
    judge_features(facts, findings);
    judge_files(facts, findings);
    if (!facts.tiered_topics.empty()) judge_tiering(facts, findings);
    judge_replication(facts, findings);
    return findings;
}

std::optional<std::string> reason_to_keep_running(NodeId node, const ClusterInfo& cluster,
                                                  const ReplicationTargets& targets, const Quorum& quorum) {
    // A voter that keeps up has had all records a moment ago.
    constexpr std::int64_t max_caught_up_age_ms = 2'000;
    std::size_t voters = 0;
    std::size_t others = 0;
    for (const QuorumReplica& each : quorum.replicas) {
        if (!each.is_voter()) continue;
        ++voters;
        const bool keeps_up = !each.is_silent() && each.caught_up_age_ms.value_or(INT64_MAX) <= max_caught_up_age_ms;
        if (each.node != node && (each.node == quorum.leader || keeps_up)) ++others;
    }
    if (2 * others <= voters) return fmt::format("only {} of {} controllers would be left", others, voters);
    std::vector<std::string> endangered;
    for (const auto& [name, topic] : cluster.topics) {
        for (const auto& [index, partition] : topic.partitions) {
            if (std::ranges::count(partition.isr, node) == 0) continue;
            const auto left = std::ranges::count_if(
                partition.isr, [&](NodeId each) { return each != node && cluster.brokers.contains(each); });
            if (std::cmp_less(left, required_in_sync(targets, name, partition.replicas.size())))
                endangered.push_back(fmt::format("{}-{}", name, index));
        }
    }
    if (endangered.empty()) return std::nullopt;
    return fmt::format("too few replicas would be in sync for {}", some_of(endangered));
}

}  // namespace moldau::cli
