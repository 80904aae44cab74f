#include "protection_check.h"

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <fmt/format.h>

#include <moldau/metadata/enforced_settings.h>
#include <moldau/metadata/retention_defaults.h>
#include <moldau/metadata/topic_name.h>

namespace moldau::controller {
namespace {

using metadata::ConfigView;
using metadata::Image;
using metadata::ResourceType;

/// The extremes that the server.properties of a broker of Apache Kafka may have.
const std::vector<Properties>& extreme_files() {
    const std::string longest = std::to_string(INT64_MAX);
    static const std::vector<Properties> files{{{"log.retention.ms", "-1"},
                                                {"log.cleaner.min.compaction.lag.ms", longest},
                                                {"log.cleaner.delete.retention.ms", longest}},
                                               {{"log.cleanup.policy", "compact"}},
                                               {{"log.retention.ms", "1"},
                                                {"log.retention.bytes", "0"},
                                                {"log.cleanup.policy", "compact,delete"},
                                                {"log.cleaner.delete.retention.ms", "0"}}};
    return files;
}

std::optional<Properties> announced_defaults(const auto& features) {
    for (const auto& feature : features)
        if (auto file = metadata::read_retention_defaults(feature.name)) return file;
    return std::nullopt;
}

/// Compares the settings of topics as each broker sees them.
class RetentionComparison {
 public:
    RetentionComparison(const Image& before, const Image& after, const ConfigView& config)
        : before_(before), after_(after) {
        for (const auto& [id, broker] : after.brokers) {
            const metadata::ConfigResource own{ResourceType::broker, fmt::to_string(id)};
            const NodeId node = before.configs_of(own).empty() && after.configs_of(own).empty() ? no_node : id;
            if (std::optional<Properties> file = announced_defaults(broker.features)) {
                files_.emplace(node, std::move(*file));
            } else {
                unknown_nodes_.insert(node);
            }
        }
        for (const auto& [node, file] : files_) views_.emplace_back(before, node, file);
        if (after.brokers.empty()) views_.push_back(config);
        known_views_ = views_.size();
        for (const NodeId node : unknown_nodes_)
            for (const Properties& file : extreme_files()) views_.emplace_back(before, node, file);
    }

    /// Returns false if the defaults of topics are the same in both images.
    bool changes_defaults() const {
        return std::ranges::any_of(views_, [this](const ConfigView& view) {
            return view.at(before_).topic(metadata::ConfigMap()) != view.at(after_).topic(metadata::ConfigMap());
        });
    }

    /// A change that also sets or removes the protection counts as one of a protected topic.
    ApiError check(const std::string& topic) const {
        if (!metadata::is_protected(before_, topic) && !metadata::is_protected(after_, topic)) return {};
        for (std::size_t i = 0; i < views_.size(); ++i) {
            std::string loss =
                metadata::find_loss(topic, views_[i].at(before_).topic(topic), views_[i].at(after_).topic(topic));
            if (loss.empty()) continue;
            if (i >= known_views_)
                loss = "it may lose records, depending on the server.properties of a broker of Apache Kafka";
            return {protocol::ErrorCode::policy_violation,
                    fmt::format("Topic '{}' is protected, and after this change {}. If you want that, first set "
                                "{}=false, and make the change in a second step.",
                                topic, loss, metadata::protected_key)};
        }
        return {};
    }

 private:
    const Image& before_;
    const Image& after_;
    // These name only the brokers that have settings of their own; no_node stands for the others.
    std::set<std::pair<NodeId, Properties>> files_;
    std::set<NodeId> unknown_nodes_;
    std::vector<ConfigView> views_;
    std::size_t known_views_ = 0;  ///< the first ones, whose files are known
};

}  // namespace

ApiError check_protection(const Image& before, const Image& after, const ConfigView& config,
                          const metadata::ConfigResource& changed) {
    if (changed.type == ResourceType::topic) {
        const bool is_protected =
            metadata::is_protected(before, changed.name) || metadata::is_protected(after, changed.name);
        return is_protected ? RetentionComparison(before, after, config).check(changed.name) : ApiError();
    }
    if (changed.type != ResourceType::broker) return {};
    const RetentionComparison comparison(before, after, config);
    if (!comparison.changes_defaults()) return {};
    for (const auto& [resource, settings] : after.configs)
        if (resource.type == ResourceType::topic && settings.find(metadata::protected_key) != nullptr)
            if (ApiError error = comparison.check(resource.name); error.is_error()) return error;
    // The brokers create their own topics with a policy, but any client may have created that of the registry.
    if (after.find_topic(metadata::registry_topic) == nullptr) return {};
    return comparison.check(std::string(metadata::registry_topic));
}

}  // namespace moldau::controller
