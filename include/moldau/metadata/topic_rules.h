#pragma once
// Rules for the names, sizes and settings of topics (docs/operating/teams.md). Pure.

#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <moldau/config/rule_keys.h>
#include <moldau/metadata/configs.h>

namespace moldau::metadata {

/// The parts of a rule, as the ends of their keys.
namespace rule_part {
inline constexpr std::string_view prefix = "prefix";
inline constexpr std::string_view pattern = "pattern";
inline constexpr std::string_view partitions = "partitions";
inline constexpr std::string_view replicas = "replicas";
inline constexpr std::string_view config = "config.";  ///< followed by a topic's key
}  // namespace rule_part

struct RuleKey {
    std::string_view rule;
    std::string_view part;

    /// Requires: is_rule_key().
    static RuleKey of(std::string_view key);
    std::string text() const;
};

/// Errc::invalid names the mistake.
Result<> check_rule_setting(std::string_view key, std::string_view value);

/// The properties of a topic that are to be checked. Absent ones pass.
struct TopicFacts {
    std::string_view name;
    bool checks_name = false;
    std::optional<std::size_t> partitions{};
    std::set<std::size_t> replicas{};  ///< partitions may differ in their numbers
    /// Returns the value in force.
    std::function<std::optional<std::string>(std::string_view key)> setting{};
    /// If set, only settings that differ from these are checked.
    std::function<std::optional<std::string>(std::string_view key)> former_setting{};
};

/// Returns all facts of an existing topic. The arguments must outlive the result.
TopicFacts facts_of(const Topic& topic, const ConfigView& config);

struct RuleViolation {
    std::string rule;
    std::string reason;
};

class TopicRules {
 public:
    /// `cluster`: the settings of all brokers. Invalid parts are skipped.
    explicit TopicRules(const ConfigMap& cluster);
    explicit TopicRules(const Image& image) : TopicRules(image.configs_of({ResourceType::broker, ""})) {}

    std::set<std::string> names() const;
    /// Returns the keys that check() may ask for.
    std::set<std::string> setting_keys() const;

    /// For each part, the rules with the longest matching prefix that have this part decide. Internal topics pass.
    std::vector<RuleViolation> check(const TopicFacts& topic) const;

 private:
    struct Limit {
        std::string rule;
        std::string prefix;
        std::string text;
        std::function<bool(std::string_view value)> allows;
    };

    std::map<std::string, std::vector<Limit>> limits_;  ///< by part; longer prefixes first
};

}  // namespace moldau::metadata
