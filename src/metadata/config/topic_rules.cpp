#include <algorithm>
#include <cmath>
#include <limits>
#include <ranges>

#include <fmt/format.h>
#include <re2/re2.h>

#include <moldau/base/number.h>
#include <moldau/config/hints.h>
#include <moldau/metadata/tables.h>
#include <moldau/metadata/topic_name.h>
#include <moldau/metadata/topic_rules.h>

namespace moldau::metadata {
namespace {

using ValueTest = std::function<bool(std::string_view value)>;

constexpr std::size_t max_rule_name_bytes = 100;
constexpr std::size_t max_rule_value_bytes = 2000;
constexpr double unlimited = std::numeric_limits<double>::infinity();
constexpr std::string_view local_prefix = "local.";
constexpr std::string_view segment_bytes_key = "segment.bytes";
constexpr std::string_view internal_segment_bytes_key = "internal.segment.bytes";

std::vector<std::string_view> alternatives_in(std::string_view text) {
    std::vector<std::string_view> alternatives;
    for (const auto each : std::views::split(text, '|')) alternatives.push_back(trimmed(std::string_view(each)));
    return alternatives;
}

bool is_retention(std::string_view key) {
    return key.starts_with("retention.") || key.starts_with("local.retention.");
}

/// A negative retention means for ever, and must not pass an upper bound.
double magnitude_of(double number, bool is_retention_limit) {
    return is_retention_limit && number < 0 ? unlimited : number;
}

Result<ValueTest> parse_ranges(std::string_view text, bool is_retention_limit) {
    const auto bound = [is_retention_limit](std::string_view digits, double open) -> Result<double> {
        if (trimmed(digits).empty()) return open;
        const auto number = parse_number<double>(trimmed(digits));
        if (number && std::isfinite(*number)) return magnitude_of(*number, is_retention_limit);
        return fail(Errc::invalid,
                    fmt::format("'{}' is not a number; write for example 3, 1..12, 2.. or ..100", digits));
    };
    std::vector<std::pair<double, double>> ranges;
    for (const std::string_view range : alternatives_in(text)) {
        if (range.empty() || range.contains("..."))
            return fail(Errc::invalid, fmt::format("'{}' is not a range; write for example 1..12", range));
        const std::size_t dots = range.find("..");
        MOLDAU_TRY(least, bound(range.substr(0, dots), -unlimited));
        MOLDAU_TRY(most, bound(range.substr(dots == std::string_view::npos ? 0 : dots + 2), unlimited));
        if (least > most) return fail(Errc::invalid, fmt::format("the range {} is empty", range));
        ranges.emplace_back(least, most);
    }
    return [ranges, is_retention_limit](std::string_view value) {
        const double number = magnitude_of(parse_real(value), is_retention_limit);
        return std::ranges::any_of(ranges,
                                   [number](auto each) { return each.first <= number && number <= each.second; });
    };
}

/// Makes equal the spellings of a boolean, and the orders of a list.
std::vector<std::string> canonical_form(const ConfigDef& def, std::string_view value) {
    if (def.type == ConfigType::boolean) return {parse_boolean(value) ? "true" : "false"};
    if (def.type != ConfigType::list) return {std::string(trimmed(value))};
    std::vector<std::string> elements = parse_list(value);
    std::ranges::sort(elements);
    return elements;
}

Result<ValueTest> parse_choices(const ConfigDef& def, std::string_view text) {
    std::set<std::vector<std::string>> choices;
    for (const std::string_view choice : alternatives_in(text)) {
        MOLDAU_CHECK(check_value(def, choice));
        choices.insert(canonical_form(def, choice));
    }
    return [&def, choices](std::string_view value) { return choices.contains(canonical_form(def, value)); };
}

Result<ValueTest> parse_name_pattern(std::string_view text) {
    const auto pattern = std::make_shared<const RE2>(std::string(text), RE2::Quiet);
    if (!pattern->ok()) return fail(Errc::invalid, "it is no regular expression: " + pattern->error());
    return [pattern](std::string_view name) { return RE2::FullMatch({name.data(), name.size()}, *pattern); };
}

/// A name that ends with '*' is a prefix.
ValueTest parse_table_names(std::string_view text) {
    return [names = std::string(text)](std::string_view name) {
        return std::ranges::any_of(alternatives_in(names), [name](std::string_view each) {
            return each.ends_with('*') ? name.starts_with(each.substr(0, each.size() - 1)) : name == each;
        });
    };
}

Result<ValueTest> parse_limit(std::string_view part, std::string_view text) {
    if (text.empty() || text.size() > max_rule_value_bytes)
        return fail(Errc::invalid, fmt::format("the value needs 1 to {} bytes", max_rule_value_bytes));
    if (part == rule_part::pattern) return parse_name_pattern(text);
    if (part == rule_part::partitions || part == rule_part::replicas) {
        if (text == "0" || text.starts_with('-'))
            return fail(Errc::invalid, "a topic has at least 1; for no limit write 1..");
        return parse_ranges(text, false);
    }
    if (!part.starts_with(rule_part::config))
        return fail(Errc::invalid,
                    "after a rule's name, which has no dot, comes prefix, pattern, partitions, replicas or config.KEY");
    const std::string_view key = part.substr(rule_part::config.size());
    const ConfigDef* def = find_config(topic_configs(), key);
    if (def == nullptr)
        return fail(Errc::invalid,
                    fmt::format("topics have no setting {}{}", key, unknown_config_hint(topic_configs(), key)));
    if (key == table_name_key) return parse_table_names(text);
    const bool is_number =
        def->type == ConfigType::integer || def->type == ConfigType::long_integer || def->type == ConfigType::real;
    return is_number ? parse_ranges(text, is_retention(key)) : parse_choices(*def, text);
}

/// Returns `nullopt` if the topic has no table.
std::optional<std::string> table_name_of(std::string_view topic, const decltype(TopicFacts::setting)& find) {
    ConfigMap settings;
    for (const std::string_view key : {table_mode_key, table_name_key})
        if (const auto value = find(key)) settings.set(std::string(key), *value);
    return table_of(std::string(topic), {}, settings).transform([](const Table& table) { return table.name; });
}

/// A local retention of -2 stands for the whole retention, and internal.segment.bytes overrides segment.bytes.
std::optional<std::string> resolved_setting(std::string_view topic, const decltype(TopicFacts::setting)& find,
                                            std::string_view key) {
    if (find && key == table_name_key) return table_name_of(topic, find);
    if (find && key == segment_bytes_key)
        if (auto internal = find(internal_segment_bytes_key); internal && !internal->empty()) return internal;
    std::optional<std::string> value = find ? find(key) : std::nullopt;
    const bool is_inherited = value && key.starts_with(local_prefix) && parse_integer(*value) == -2;
    return is_inherited ? find(key.substr(local_prefix.size())) : value;
}

std::vector<std::string> values_to_check(const TopicFacts& topic, std::string_view part) {
    std::vector<std::string> values;
    if (part == rule_part::pattern) {
        if (topic.checks_name) values.emplace_back(topic.name);
    } else if (part == rule_part::partitions) {
        if (topic.partitions) values.push_back(std::to_string(*topic.partitions));
    } else if (part == rule_part::replicas) {
        for (const std::size_t count : topic.replicas) values.push_back(std::to_string(count));
    } else {
        const std::string_view key = part.substr(rule_part::config.size());
        const auto value = resolved_setting(topic.name, topic.setting, key);
        if (value && value != resolved_setting(topic.name, topic.former_setting, key)) values.push_back(*value);
    }
    return values;
}

std::string violation_reason(std::string_view part, std::string_view allowed, std::string_view value) {
    if (part == rule_part::pattern) return fmt::format("the name must match {}", allowed);
    if (part.starts_with(rule_part::config)) part.remove_prefix(rule_part::config.size());
    return fmt::format("{} must be {}, not {}", part, allowed, value.empty() ? "empty" : value);
}

}  // namespace

RuleKey RuleKey::of(std::string_view key) {
    key.remove_prefix(rule_key_prefix.size());
    const std::size_t dot = key.find('.');
    return {key.substr(0, dot), dot == std::string_view::npos ? "" : key.substr(dot + 1)};
}

std::string RuleKey::text() const {
    return fmt::format("{}{}.{}", rule_key_prefix, rule, part);
}

Result<> check_rule_setting(std::string_view key, std::string_view value) {
    const auto [rule, part] = RuleKey::of(key);
    const auto reject = [&](std::string_view reason) {
        return fail(Errc::invalid, fmt::format("{:.300}={:.100}: {}", key, value, reason));
    };
    if (rule.size() > max_rule_name_bytes || !check_topic_name(rule))
        return reject(fmt::format("a rule's name has 1 to {} letters, digits, '-' and '_'", max_rule_name_bytes));
    if (part == rule_part::prefix) {
        if (check_topic_name(fmt::format("{}x", trimmed(value)))) return {};
        return reject("no topic's name can begin like this; a prefix is plain text, without '*'");
    }
    const Result<ValueTest> limit = parse_limit(part, trimmed(value));
    return limit ? Result<>() : reject(limit.error().message);
}

TopicFacts facts_of(const Topic& topic, const ConfigView& config) {
    TopicFacts facts{.name = topic.name, .checks_name = true, .partitions = topic.partitions.size()};
    for (const auto& [index, partition] : topic.partitions)
        facts.replicas.insert(partition.replicas.size() - partition.removing_replicas.size());
    facts.setting = [&topic, &config](std::string_view key) { return config.topic_value(topic.name, key); };
    return facts;
}

TopicRules::TopicRules(const ConfigMap& cluster) {
    for (const auto& [key, value] : cluster) {
        if (!is_rule_key(key)) continue;
        const auto [rule, part] = RuleKey::of(key);
        Result<ValueTest> allows = parse_limit(part, trimmed(value));
        if (!allows) continue;
        const std::string* prefix = cluster.find(RuleKey{rule, rule_part::prefix}.text());
        limits_[std::string(part)].push_back({std::string(rule), std::string(prefix != nullptr ? trimmed(*prefix) : ""),
                                              std::string(trimmed(value)), std::move(*allows)});
    }
    for (auto& [part, limits] : limits_)
        std::ranges::sort(limits, {}, [](const Limit& each) { return std::pair(-std::ssize(each.prefix), each.rule); });
}

std::set<std::string> TopicRules::names() const {
    std::set<std::string> names;
    for (const auto& [part, limits] : limits_)
        for (const Limit& limit : limits) names.insert(limit.rule);
    return names;
}

std::set<std::string> TopicRules::setting_keys() const {
    std::set<std::string> keys;
    for (const auto& [part, limits] : limits_) {
        if (!part.starts_with(rule_part::config)) continue;
        const std::string& key = *keys.insert(part.substr(rule_part::config.size())).first;
        if (key.starts_with(local_prefix)) keys.insert(key.substr(local_prefix.size()));
        if (key == segment_bytes_key) keys.emplace(internal_segment_bytes_key);
        if (key == table_name_key) keys.emplace(table_mode_key);
    }
    return keys;
}

std::vector<RuleViolation> TopicRules::check(const TopicFacts& topic) const {
    std::vector<RuleViolation> violations;
    if (is_broker_state(topic.name) || topic.name == registry_topic) return violations;
    for (const auto& [part, limits] : limits_) {
        std::size_t longest_prefix = 0;
        for (const Limit& limit : limits) {
            if (limit.prefix.size() < longest_prefix) break;
            if (!topic.name.starts_with(limit.prefix)) continue;
            longest_prefix = limit.prefix.size();
            for (const std::string& value : values_to_check(topic, part))
                if (!limit.allows(value)) violations.push_back({limit.rule, violation_reason(part, limit.text, value)});
        }
    }
    return violations;
}

}  // namespace moldau::metadata
