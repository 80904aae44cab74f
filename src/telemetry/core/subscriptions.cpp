#include <algorithm>
#include <array>
#include <set>

#include <fmt/ranges.h>
#include <re2/re2.h>

#include <moldau/base/number.h>
#include <moldau/config/config_def.h>
#include <moldau/telemetry/subscriptions.h>

namespace moldau::telemetry {
namespace {

constexpr std::string_view all_metrics = "*";
constexpr std::array<std::string_view, 6> selector_names{"client_instance_id",    "client_id",
                                                         "client_software_name",  "client_software_version",
                                                         "client_source_address", "client_source_port"};

/// Returns the client's values in the order of selector_names.
std::array<std::string, selector_names.size()> selected_values(const Client& client) {
    return {client.instance.to_string(), client.id,      client.software_name,
            client.software_version,     client.address, std::to_string(client.port)};
}

struct Condition {
    std::size_t selector;
    std::unique_ptr<RE2> pattern;
};

Result<std::vector<Condition>> parse_match(std::string_view value) {
    std::vector<Condition> conditions;
    for (const std::string& entry : metadata::parse_list(value)) {
        const auto invalid = [&entry](std::string_view why) {
            return fail(Errc::invalid, fmt::format("Illegal client matching pattern '{}': {}", entry, why));
        };
        const std::size_t equals = entry.find('=');
        if (std::ranges::count(entry, '=') != 1 || equals + 1 == entry.size()) return invalid("write selector=pattern");
        const auto* selector = std::ranges::find(selector_names, trimmed(entry.substr(0, equals)));
        if (selector == selector_names.end())
            return invalid(fmt::format("the selectors are {}", fmt::join(selector_names, ", ")));
        auto pattern = std::make_unique<RE2>(std::string(trimmed(entry.substr(equals + 1))), RE2::Quiet);
        if (!pattern->ok()) return invalid(fmt::format("{} (RE2 syntax)", pattern->error()));
        conditions.push_back({static_cast<std::size_t>(selector - selector_names.begin()), std::move(pattern)});
    }
    return conditions;
}

std::string_view text_of(const metadata::ConfigMap& settings, std::string_view key) {
    const std::string* value = settings.find(key);
    return value == nullptr ? std::string_view() : *value;
}

}  // namespace

struct Subscriptions::Entry {
    Subscription wanted;
    std::vector<Condition> conditions;
};

bool Subscription::wants(std::string_view metric) const {
    return std::ranges::any_of(
        prefixes, [metric](const std::string& prefix) { return prefix == all_metrics || metric.starts_with(prefix); });
}

Result<> check_match(std::string_view value) {
    MOLDAU_CHECK(parse_match(value));
    return {};
}

Subscriptions::Subscriptions() = default;
Subscriptions::~Subscriptions() = default;

bool Subscriptions::update(const metadata::Image& image) {
    constexpr auto type = metadata::ResourceType::client_metrics;
    std::vector<metadata::ConfigMap> settings;
    for (auto each = image.configs.lower_bound(metadata::ConfigResource{type, {}});
         each != image.configs.end() && each->first.type == type; ++each)
        settings.push_back(each->second);
    if (settings == settings_) return false;
    settings_ = std::move(settings);
    entries_.clear();
    for (const metadata::ConfigMap& each : settings_) {
        auto conditions = parse_match(text_of(each, "match"));
        if (!conditions) continue;
        const auto interval_ms = parse_number<std::int32_t>(trimmed(text_of(each, "interval.ms")));
        entries_.push_back(
            {{metadata::parse_list(text_of(each, "metrics")), interval_ms.value_or(default_push_interval_ms)},
             std::move(*conditions)});
    }
    return true;
}

Subscription Subscriptions::of(const Client& client) const {
    const auto values = selected_values(client);
    const auto holds = [&values](const Condition& each) {
        return RE2::FullMatch(values[each.selector], *each.pattern);
    };
    Subscription result;
    std::set<std::string> prefixes;
    for (const auto& [wanted, conditions] : entries_) {
        if (!std::ranges::all_of(conditions, holds)) continue;
        prefixes.insert(wanted.prefixes.begin(), wanted.prefixes.end());
        result.interval_ms = std::min(result.interval_ms, wanted.interval_ms);
    }
    if (prefixes.contains(std::string(all_metrics))) prefixes = {std::string(all_metrics)};
    result.prefixes.assign(prefixes.begin(), prefixes.end());
    return result;
}

}  // namespace moldau::telemetry
