#include <algorithm>
#include <utility>

#include <moldau/base/number.h>
#include <moldau/config/config_def.h>
#include <moldau/metadata/announced_settings.h>
#include <moldau/metadata/directories.h>
#include <moldau/metadata/replication_defaults.h>
#include <moldau/metadata/single_node.h>

namespace moldau::metadata {
namespace {

constexpr std::string_view replication_defaults_feature = "moldau.replication.defaults";
constexpr std::string_view default_factor_key = "default.replication.factor";
constexpr std::string_view offsets_factor_key = "offsets.topic.replication.factor";

std::optional<Properties> replication_settings_of(const BrokerRegistration& broker) {
    for (const SupportedFeature& feature : broker.features)
        if (auto settings = read_announced_settings(replication_defaults_feature, feature.name)) return settings;
    return std::nullopt;
}

std::optional<std::int32_t> find_number(const Properties& settings, std::string_view key) {
    const auto found = settings.find(key);
    return found == settings.end() ? std::nullopt : parse_number<std::int32_t>(found->second);
}

}  // namespace

std::string announce_replication_defaults(const Properties& file) {
    return announce_settings(replication_defaults_feature, file,
                             {default_factor_key, min_in_sync_key, offsets_factor_key});
}

ReplicationDefaults::ReplicationDefaults(const Image& image, const Properties& file, std::span<const NodeId> voters)
    : image_(image),
      voters_(voters.begin(), voters.end()),
      controllers_(std::max(voters.size(), configured_controllers(file))) {
    for (const std::string_view key : {default_factor_key, min_in_sync_key, offsets_factor_key})
        if (const auto found = file.find(key); found != file.end()) set_.insert(*found);
    for (const auto& [id, broker] : image.brokers) {
        if (std::optional<Properties> settings = replication_settings_of(broker)) {
            set_.merge(*settings);
        } else {
            knows_all_files_ = false;
        }
    }
}

std::int16_t ReplicationDefaults::factor() const {
    return static_cast<std::int16_t>(find_number(set_, default_factor_key).value_or(safe_factor()));
}

std::int16_t ReplicationDefaults::safe_factor() const {
    if (expects_three_brokers()) return safe_replicas;
    const auto usable =
        std::ranges::count_if(image_.brokers, [](const auto& each) { return !is_cordoned(each.second); });
    return static_cast<std::int16_t>(std::clamp<std::ptrdiff_t>(usable, 1, safe_replicas));
}

bool ReplicationDefaults::expects_three_brokers() const {
    const auto is_safe = [this](std::string_view key) {
        return find_number(set_, key).value_or(safe_replicas) >= safe_replicas;
    };
    return std::cmp_greater_equal(controllers_, safe_replicas) && knows_all_files_ && is_safe(default_factor_key) &&
           is_safe(offsets_factor_key);
}

std::vector<NodeId> ReplicationDefaults::expected_brokers() const {
    // With fewer brokers a topic could take no records, and more need no further one.
    if (std::cmp_not_equal(image_.brokers.size(), safe_min_in_sync) || !expects_three_brokers()) return {};
    // An old metadata.version has no registrations of controllers, and so does not show which have started.
    if (image_.controllers.empty()) return {};
    std::vector<NodeId> expected;
    for (const NodeId voter : voters_) {
        if (image_.find_broker(voter) != nullptr) continue;
        if (image_.controllers.find(voter) != nullptr) return {};
        expected.push_back(voter);
    }
    return expected;
}

bool ReplicationDefaults::is_min_in_sync_too_low() const {
    if (!knows_all_files_ || set_.contains(min_in_sync_key) || std::min(factor(), safe_factor()) < safe_replicas)
        return false;
    const ConfigMap& of_cluster = image_.configs_of({ResourceType::broker, ""});
    const std::string* value = of_cluster.find(min_in_sync_key);
    return of_cluster.find(min_in_sync_chosen_key) == nullptr && (value == nullptr || *value == "1");
}

}  // namespace moldau::metadata
