#include "storage/format_levels.h"

#include <algorithm>

#include <fmt/format.h>

#include <moldau/metadata/feature_levels.h>
#include <moldau/protocol/records/metadata_record.h>
#include <moldau/protocol/writer.h>

namespace moldau::cli {

namespace {

// The names of metadata.version's levels, from min_metadata_version on.
constexpr std::string_view version_names[] = {
    "3.3-IV3", "3.4-IV0", "3.5-IV0", "3.5-IV1", "3.5-IV2", "3.6-IV0", "3.6-IV1", "3.6-IV2", "3.7-IV0",
    "3.7-IV1", "3.7-IV2", "3.7-IV3", "3.7-IV4", "3.8-IV0", "3.9-IV0", "4.0-IV0", "4.0-IV1", "4.0-IV2",
    "4.0-IV3", "4.1-IV0", "4.1-IV1", "4.2-IV0", "4.2-IV1", "4.3-IV0", "4.4-IV0", "4.4-IV1", "4.4-IV2",
};
static_assert(std::size(version_names) == metadata::latest_metadata_version - metadata::min_metadata_version + 1);

std::string_view name_of_version(std::int16_t level) {
    return version_names[level - metadata::min_metadata_version];
}

/// "4.3" of "4.3.1": a release's third number does not change the level. Other texts stay as they are.
std::string_view without_patch_number(std::string_view release) {
    const std::size_t first = release.find('.');
    const std::size_t second = first == std::string_view::npos ? first : release.find('.', first + 1);
    return release.substr(0, second);
}

/// The last whose name is `release` or begins with "<release>-".
std::optional<std::int16_t> level_of_release(std::string_view release) {
    release = without_patch_number(release);
    std::optional<std::int16_t> level;
    for (std::size_t i = 0; i < std::size(version_names); ++i) {
        const std::string_view name = version_names[i];
        if (name == release || (name.starts_with(release) && name.substr(release.size()).starts_with("-IV")))
            level = static_cast<std::int16_t>(metadata::min_metadata_version + static_cast<std::int16_t>(i));
    }
    return level;
}

}  // namespace

std::string name_of_metadata_version(std::int16_t level) {
    if (level < metadata::min_metadata_version || level > metadata::latest_metadata_version)
        return fmt::format("metadata.version {}", level);
    return std::string(name_of_version(level));
}

Outcome<FormatLevels> choose_levels(std::string_view release,
                                    const std::vector<std::pair<std::string, std::int16_t>>& asked) {
    FormatLevels levels;
    levels.metadata_version = metadata::latest_metadata_version;
    if (!release.empty()) {
        const auto level = level_of_release(release);
        if (!level)
            return failed(FailureKind::invalid, fmt::format("--release-version: there is no '{}'; {} to {} are known",
                                                            release, version_names[0], *std::rbegin(version_names)));
        levels.metadata_version = *level;
    }
    for (const auto& [name, level] : asked) {
        const metadata::FeatureRange* range = metadata::find_feature_range(name);
        if (range == nullptr) return failed(FailureKind::invalid, fmt::format("--feature: there is no '{}'", name));
        if ((level < range->min_version || level > range->max_version) && level != 0)
            return failed(FailureKind::invalid,
                          fmt::format("--feature {}={}: this version supports only level{}", name, level,
                                      range->max_version == range->min_version
                                          ? fmt::format(" {}", range->min_version)
                                          : fmt::format("s {} to {}", range->min_version, range->max_version)));
        if (name == metadata::metadata_version_feature) {
            if (!release.empty())
                return failed(FailureKind::invalid,
                              "--release-version and --feature metadata.version exclude each other");
            if (level < range->min_version)
                return failed(FailureKind::invalid, fmt::format("--feature: the lowest supported level of {} is {}",
                                                                name, range->min_version));
            levels.metadata_version = level;
        }
    }
    for (const auto& [name, level] : asked)
        if (name == metadata::elr_version_feature && level > 0 &&
            levels.metadata_version < metadata::metadata_version_with_elr)
            return failed(FailureKind::invalid, fmt::format("--feature {}={} needs metadata.version {} or later", name,
                                                            level, metadata::metadata_version_with_elr));
    levels.metadata_version_name = name_of_version(levels.metadata_version);
    for (const metadata::FeatureRange& range : metadata::supported_features())
        levels.features[std::string(range.name)] = metadata::initial_level(range.name, levels.metadata_version);
    for (const auto& [name, level] : asked) levels.features[name] = level;
    std::erase_if(levels.features, [](const auto& feature) {
        return feature.second == 0 || feature.first == metadata::metadata_version_feature ||
               feature.first == metadata::kraft_version_feature;
    });
    return levels;
}

std::vector<Bytes> bootstrap_records_of(const FormatLevels& levels) {
    std::vector<Bytes> records;
    const auto add = [&records](std::string_view name, std::int16_t level) {
        protocol::FeatureLevelRecord record;
        record.name = protocol::Text::borrow(name);
        record.feature_level = level;
        protocol::Writer writer;
        protocol::encode_metadata_record(record, 0, writer);
        records.push_back(writer.take());
    };
    add(metadata::metadata_version_feature, levels.metadata_version);
    for (const auto& [name, level] : levels.features) add(name, level);
    return records;
}

}  // namespace moldau::cli
