#include <algorithm>
#include <array>

#include <fmt/format.h>
#include <re2/re2.h>

#include <moldau/base/assert.h>
#include <moldau/base/nearest.h>
#include <moldau/base/number.h>
#include <moldau/config/config_def.h>
#include <moldau/config/quorum_settings.h>
#include <moldau/metadata/mirrors.h>

namespace moldau::metadata {
namespace {

constexpr std::string_view mirror_prefix = "moldau.mirror.";
constexpr std::array<std::string_view, 7> mirror_state_names{"none",     "mirroring", "restoring", "paused",
                                                             "promoted", "frozen",    "adopting"};
constexpr std::size_t max_mirror_name_length = 64;
constexpr std::int32_t max_mirror_connections = 32;

const ConfigMap& cluster_settings(const Image& image) {
    return image.configs_of({ResourceType::broker, ""});
}

std::optional<LeaderEpoch> epoch_setting(const ConfigMap& settings, std::string_view key) {
    const std::string* text = settings.find(key);
    const auto number = text == nullptr ? std::nullopt : parse_number<std::int32_t>(trimmed(*text));
    return number ? std::optional(LeaderEpoch(*number)) : std::nullopt;
}

/// These depend on the brokers of a cluster, not on the records.
bool is_local_setting(std::string_view key) {
    return key == "min.insync.replicas" || key == "unclean.leader.election.enable" ||
           key.ends_with(".throttled.replicas") || key.starts_with("remote.") || key.starts_with("local.retention.") ||
           (key.starts_with("moldau.") && key != "moldau.schema.content.validation");
}

template <class T>
Result<> set_bounded(T& target, std::string_view key, std::string_view value, T most) {
    const auto number = parse_number<T>(value);
    if (!number || *number < 1 || *number > most)
        return fail(Errc::invalid, fmt::format("{} is '{}', but must be a number from 1 to {}", key, value, most));
    target = *number;
    return {};
}

}  // namespace

std::string_view name_of(MirrorState state) {
    return mirror_state_names.at(static_cast<std::size_t>(state));
}

std::optional<MirrorState> parse_mirror_state(std::string_view name) {
    const auto* found = std::ranges::find(mirror_state_names, trimmed(name));
    if (found == mirror_state_names.end()) return std::nullopt;
    return static_cast<MirrorState>(found - mirror_state_names.begin());
}

bool is_mirror_key(std::string_view key) {
    return key.starts_with(mirror_prefix) && find_config(broker_configs(), key) == nullptr;
}

LeaderEpoch MirrorTopic::foreign_end() const {
    return is_copy(state) ? LeaderEpoch(INT32_MAX) : first_own_epoch.value_or(LeaderEpoch(0));
}

LeaderEpoch MirrorTopic::initial_epoch() const {
    return is_copy(state) ? source_epoch.value_or(LeaderEpoch(0)) + mirror_epoch_margin : foreign_end();
}

MirrorTopic mirror_topic_of(const ConfigMap& settings) {
    MirrorTopic topic{.source_epoch = epoch_setting(settings, mirror_keys::source_epoch),
                      .first_own_epoch = epoch_setting(settings, mirror_keys::first_own_epoch)};
    if (const std::string* name = settings.find(mirror_keys::name)) topic.mirror = trimmed(*name);
    // A state of a later release must not make the topic writable.
    if (const std::string* state = settings.find(mirror_keys::state))
        topic.state = parse_mirror_state(*state).value_or(MirrorState::paused);
    if (const std::string* id = settings.find(mirror_keys::source_id)) topic.source_id = Uuid::parse(trimmed(*id));
    if (const std::string* time = settings.find(mirror_keys::current_at))
        topic.current_at = Timestamp(parse_number<std::int64_t>(trimmed(*time)).value_or(0));
    topic.resets_groups = settings.find(mirror_keys::resets_groups) != nullptr;
    if (const std::string* keys = settings.find(mirror_keys::inherited)) topic.inherited = parse_list(*keys);
    return topic;
}

MirrorTopic mirror_topic_of(const Image& image, std::string_view topic) {
    return mirror_topic_of(image.configs_of({ResourceType::topic, std::string(topic)}));
}

std::map<std::string, MirrorTopic> mirror_topics_of(const Image& image) {
    std::map<std::string, MirrorTopic> topics;
    for (const auto& [resource, settings] : image.configs)
        if (resource.type == ResourceType::topic && settings.find(mirror_keys::state) != nullptr)
            topics.emplace_hint(topics.end(), resource.name, mirror_topic_of(settings));
    return topics;
}

Result<> MirrorSettings::set(std::string_view key, std::string_view value) {
    const std::array<std::pair<std::string_view, std::vector<std::string>*>, 7> lists{
        {{mirror_defining_key, &topics_include},
         {"topics.exclude", &topics_exclude},
         {"groups.include", &groups_include},
         {"groups.exclude", &groups_exclude},
         {"topic.properties.exclude", &topic_properties_exclude},
         {"schemas.exclude", &schemas_exclude},
         {"acls.principals", &acls_principals}}};
    std::vector<std::string_view> keys{"bootstrap.servers", "source.cluster.id", "throttle.bytes", "connections"};
    value = trimmed(value);
    for (const auto& [name, list] : lists) {
        keys.push_back(name);
        if (key != name) continue;
        *list = parse_list(value);
        return {};
    }
    if (key == "throttle.bytes") return set_bounded<std::int64_t>(throttle_bytes, key, value, INT64_MAX);
    if (key == "connections") return set_bounded(connections, key, value, max_mirror_connections);
    if (key == "source.cluster.id") {
        source_cluster_id = value;
        return {};
    }
    if (key == "bootstrap.servers") {
        if (!parse_bootstrap_servers(value, ""))
            return fail(Errc::invalid,
                        fmt::format("bootstrap.servers is '{}', but must be a list of host:port", value));
        bootstrap_servers = value;
        return {};
    }
    const auto nearest = nearest_name(keys, key);
    return fail(Errc::invalid, fmt::format("a mirror has no setting '{}'{}", key,
                                           nearest ? fmt::format("; did you mean {}?", *nearest) : ""));
}

std::set<std::string_view> MirrorSettings::copied_settings() const {
    std::set<std::string_view> keys;
    for (const ConfigDef& def : topic_configs())
        if (!is_local_setting(def.name)) keys.insert(def.name);
    for (const std::string& text : topic_properties_exclude) {
        const re2::RE2 excluded(text, re2::RE2::Quiet);
        std::erase_if(keys,
                      [&](std::string_view key) { return re2::RE2::FullMatch({key.data(), key.size()}, excluded); });
    }
    return keys;
}

Result<> check_mirror_name(std::string_view name) {
    const auto is_allowed = [](char c) { return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') || c == '-'; };
    if (!name.empty() && name.size() <= max_mirror_name_length && std::ranges::all_of(name, is_allowed)) return {};
    return fail(Errc::invalid,
                fmt::format("'{}' cannot name a mirror; use up to {} lower-case letters, digits and hyphens", name,
                            max_mirror_name_length));
}

std::string mirror_key(std::string_view mirror, std::string_view key) {
    return fmt::format("{}{}.{}", mirror_prefix, mirror, key);
}

std::pair<std::string_view, std::string_view> split_mirror_key(std::string_view full_key) {
    MOLDAU_ASSERT(full_key.starts_with(mirror_prefix));
    full_key.remove_prefix(mirror_prefix.size());
    const std::size_t dot = full_key.find('.');
    if (dot == std::string_view::npos) return {full_key, {}};
    return {full_key.substr(0, dot), full_key.substr(dot + 1)};
}

std::map<std::string, MirrorSettings> mirrors_of(const Image& image) {
    std::map<std::string, MirrorSettings> mirrors;
    for (const auto& [full_key, value] : cluster_settings(image)) {
        if (!is_mirror_key(full_key)) continue;
        const auto [name, key] = split_mirror_key(full_key);
        // A controller of Apache Kafka or of a later release accepts more.
        if (!check_mirror_name(name) || cluster_settings(image).find(mirror_key(name, mirror_defining_key)) == nullptr)
            continue;
        static_cast<void>(mirrors[std::string(name)].set(key, value));
    }
    return mirrors;
}

std::map<std::string, std::string> stored_mirror_settings(const Image& image, std::string_view mirror) {
    std::map<std::string, std::string> settings;
    for (const auto& [full_key, value] : cluster_settings(image))
        if (is_mirror_key(full_key) && split_mirror_key(full_key).first == mirror)
            settings.emplace(split_mirror_key(full_key).second, value);
    return settings;
}

bool has_mirrors(const Image& image) {
    return std::ranges::any_of(cluster_settings(image), [](const auto& entry) { return is_mirror_key(entry.first); });
}

std::set<std::string_view> settings_owned_by_mirror(const Image& image, std::string_view topic) {
    const MirrorTopic mirrored = mirror_topic_of(image, topic);
    if (!is_copy(mirrored.state)) return {};
    const auto mirrors = mirrors_of(image);
    const auto found = mirrors.find(mirrored.mirror);
    return found == mirrors.end() ? std::set<std::string_view>() : found->second.copied_settings();
}

}  // namespace moldau::metadata
