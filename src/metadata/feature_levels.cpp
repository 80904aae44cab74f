#include <algorithm>
#include <array>

#include <fmt/ranges.h>

#include <moldau/base/assert.h>
#include <moldau/metadata/feature_levels.h>

namespace moldau::metadata {

namespace {

constexpr std::int16_t metadata_version_3_4_iv0 = 8;   // RegisterBroker knows migrating brokers
constexpr std::int16_t metadata_version_3_7_iv2 = 17;  // replicas are assigned to directories
constexpr std::int16_t metadata_version_4_3_iv0 = 30;  // cordoned log directories

constexpr std::array<FeatureRange, 7> known_features{{
    {"group.version", 0, 1},
    {kraft_version_feature, 0, 1},
    {metadata_version_feature, min_metadata_version, latest_metadata_version},
    {"share.version", 0, 2},
    {"streams.version", 0, 1},
    {"transaction.version", 0, 2},
    {elr_version_feature, 0, 1},
}};

/// From which metadata.version on Apache Kafka begins a cluster with a feature's level. Sorted by name, as Kafka writes
/// them, and then by falling level.
struct DefaultLevel {
    std::string_view feature;
    std::int16_t level;
    std::int16_t since_metadata_version;
};
constexpr std::array<DefaultLevel, 6> default_levels{{
    {elr_version_feature, 1, 26},
    {"group.version", 1, 22},
    {"share.version", 2, 31},
    {"share.version", 1, 28},
    {"streams.version", 1, 29},
    {"transaction.version", 2, 24},
}};

std::int16_t max_level_of(std::string_view feature) {
    const FeatureRange* known = find_feature_range(feature);
    return known == nullptr ? std::int16_t{0} : known->max_version;
}

std::int16_t partition_version(std::int16_t metadata_version) {
    if (metadata_version >= metadata_version_with_elr) return 2;
    return metadata_version >= metadata_version_3_7_iv2 ? 1 : 0;
}

std::int16_t register_broker_version(std::int16_t metadata_version) {
    if (metadata_version >= metadata_version_4_3_iv0) return 4;
    if (metadata_version >= metadata_version_3_7_iv2) return 3;
    return metadata_version >= metadata_version_3_4_iv0 ? 2 : 1;
}

// The lowest version that holds what the record says.
std::int16_t registration_change_version(const protocol::BrokerRegistrationChangeRecord& record) {
    if (record.cordoned_log_dirs.has_value()) return 3;
    if (!record.log_dirs.empty()) return 2;
    return record.in_controlled_shutdown != 0 ? 1 : 0;
}

}  // namespace

std::span<const FeatureRange> supported_features() {
    return known_features;
}

const FeatureRange* find_feature_range(std::string_view name) {
    const auto* found = std::ranges::find(known_features, name, &FeatureRange::name);
    return found == known_features.end() ? nullptr : found;
}

std::int16_t initial_level(std::string_view feature, std::int16_t metadata_version) {
    MOLDAU_ASSERT(find_feature_range(feature) != nullptr);
    const auto is_default = [&](const DefaultLevel& each) {
        return each.feature == feature && each.since_metadata_version <= metadata_version;
    };
    const auto* found = std::ranges::find_if(default_levels, is_default);
    return found == default_levels.end() ? std::int16_t{0} : found->level;
}

std::vector<SupportedFeature> registered_features() {
    std::vector<SupportedFeature> result;
    result.reserve(known_features.size());
    for (const FeatureRange& feature : known_features)
        result.push_back({std::string(feature.name), feature.min_version, feature.max_version});
    return result;
}

std::string downgrade_command(const Image& image, std::string_view bootstrap_server) {
    std::string features;
    for (const auto& [name, level] : image.features) {
        const std::int16_t most = max_level_of(name);
        if (level > most) features += fmt::format(" --feature {}={}", name, most);
    }
    if (features.empty()) return {};
    return fmt::format("kafka-features.sh --bootstrap-server {} downgrade{}", bootstrap_server, features);
}

Result<> check_finalized_features(const Image& image, std::string_view bootstrap_server, ClusterState state) {
    std::vector<std::string> beyond;
    for (const auto& [name, level] : image.features) {
        const FeatureRange* known = find_feature_range(name);
        if (known != nullptr && level < known->min_version)
            return fail(Errc::unsupported,
                        fmt::format("The cluster has finalised the feature {} at level {}, and the lowest that Moldau "
                                    "supports is {}. Raise it with kafka-features under Apache Kafka first.",
                                    name, level, known->min_version));
        const std::int16_t most = max_level_of(name);
        if (level <= most) continue;
        beyond.push_back(fmt::format("{} at level {} (here {})", name, level,
                                     known == nullptr ? "it is not known" : fmt::format("at most {}", most)));
    }
    if (beyond.empty()) return {};
    const std::string downgrade = downgrade_command(image, bootstrap_server);
    const std::string advice =
        state == ClusterState::running
            ? fmt::format("Lower them with '{}', and start again.", downgrade)
            : fmt::format("Start Apache Kafka on it, lower them with '{}', stop Apache Kafka, and start again.",
                          downgrade);
    return fail(Errc::unsupported,
                fmt::format("The cluster has finalised features that this version of Moldau does not support: {}. {}",
                            fmt::join(beyond, ", "), advice));
}

VersionedRecord versioned(protocol::MetadataRecord record, std::int16_t metadata_version) {
    using namespace protocol;
    std::int16_t version = 0;
    if (std::holds_alternative<RegisterBrokerRecord>(record)) {
        version = register_broker_version(metadata_version);
    } else if (auto* partition = std::get_if<PartitionRecord>(&record)) {
        version = partition_version(metadata_version);
        if (version == 0) partition->directories.clear();
    } else if (std::holds_alternative<PartitionChangeRecord>(record)) {
        version = partition_version(metadata_version);
    } else if (const auto* change = std::get_if<BrokerRegistrationChangeRecord>(&record)) {
        version = registration_change_version(*change);
    }
    return {std::move(record), version};
}

std::vector<VersionedRecord> bootstrap_records(std::int16_t metadata_version) {
    std::vector<VersionedRecord> records;
    const auto add = [&](std::string_view name, std::int16_t level) {
        protocol::FeatureLevelRecord record;
        record.name = std::string(name);
        record.feature_level = level;
        records.push_back({std::move(record), 0});
    };
    add(metadata_version_feature, metadata_version);
    for (const DefaultLevel& each : default_levels)
        if (initial_level(each.feature, metadata_version) == each.level) add(each.feature, each.level);
    return records;
}

}  // namespace moldau::metadata
