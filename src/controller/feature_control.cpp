// Finalised feature levels.

#include <algorithm>

#include <moldau/controller/controller.h>

#include "api_error.h"
#include "config_control.h"

namespace moldau::controller {

using protocol::ErrorCode;

namespace {

using FeatureUpdate = protocol::UpdateFeaturesRequest::FeatureUpdateKey;

constexpr std::int8_t upgrade = 1;
constexpr std::int8_t unsafe_downgrade = 3;

bool supports(const std::vector<metadata::SupportedFeature>& features, std::string_view name, std::int16_t level) {
    for (const metadata::SupportedFeature& feature : features) {
        if (feature.name == name) return feature.min_version <= level && level <= feature.max_version;
    }
    return level == 0;
}

ApiError refuse(std::string_view feature, std::int16_t level, std::string_view why) {
    return {ErrorCode::invalid_update_version,
            fmt::format("Invalid update version {} for feature {}. {}", level, feature, why)};
}

/// Returns the level that the feature has after the request.
std::int16_t level_after(const metadata::Image& image, const protocol::UpdateFeaturesRequest& request,
                         std::string_view name) {
    for (const FeatureUpdate& update : request.feature_updates)
        if (update.feature == name) return update.max_version_level;
    return image.feature_level(name);
}

ApiError check_direction(const FeatureUpdate& update, std::int16_t current) {
    const std::string_view name = update.feature;
    const std::int16_t level = update.max_version_level;
    const bool may_lower = update.allow_downgrade || update.upgrade_type != upgrade;
    if (update.upgrade_type < upgrade || update.upgrade_type > unsafe_downgrade)
        return refuse(name, level, "The controller does not support the given upgrade type.");
    if (level > current && may_lower) return refuse(name, level, "Can't downgrade to a newer version.");
    if (level > current) return {};
    if (!may_lower)
        return refuse(name, level,
                      "Can't downgrade the version of this feature without setting the upgrade type to either safe or "
                      "unsafe downgrade.");
    if (name == metadata::metadata_version_feature || name == metadata::kraft_version_feature)
        return refuse(name, level, fmt::format("Lowering the {} is not supported.", name));
    return {};
}

ApiError check_update(const metadata::Image& image, const protocol::UpdateFeaturesRequest& request,
                      const FeatureUpdate& update, std::int16_t kraft_version) {
    const std::string_view name = update.feature;
    const std::int16_t level = update.max_version_level;
    const metadata::FeatureRange* known = metadata::find_feature_range(name);
    if (known == nullptr) return refuse(name, level, "This node does not know the feature.");
    const std::int16_t current = name == metadata::kraft_version_feature ? kraft_version : image.feature_level(name);
    if (level == current) return {};
    if (level < 0) return refuse(name, level, "A feature version cannot be less than 0.");
    if (auto error = check_direction(update, current); error.is_error()) return error;
    if (level > std::max(current, known->max_version)) {
        return refuse(name, level,
                      fmt::format("Only levels {} to {} work on this node.", known->min_version, known->max_version));
    }
    if (name == metadata::elr_version_feature && level > 0 &&
        level_after(image, request, metadata::metadata_version_feature) < metadata::metadata_version_with_elr) {
        return refuse(name, level,
                      fmt::format("{} could not be set to {} because it depends on metadata.version level {}", name,
                                  level, metadata::metadata_version_with_elr));
    }
    for (const auto& [id, broker] : image.brokers) {
        if (!supports(broker.features, name, level)) {
            return refuse(name, level, fmt::format("Broker {} does not support it.", id));
        }
    }
    for (const auto& [id, controller] : image.controllers) {
        if (!supports(controller.features, name, level)) {
            return refuse(name, level, fmt::format("Controller {} does not support it.", id));
        }
    }
    return {};
}

}  // namespace

Outcome<protocol::UpdateFeaturesResponse> Controller::handle(const protocol::UpdateFeaturesRequest& request,
                                                             const Context& context) {
    Outcome<protocol::UpdateFeaturesResponse> outcome;
    outcome.response.error_message.reset();
    ApiError first_error;
    Records settings;  // precede the levels that need them
    for (const auto& update : request.feature_updates) {
        const ApiError error = check_update(image(), request, update, context.kraft_version);
        auto& result = outcome.response.results.emplace_back();
        result.feature = update.feature.owned();
        result.error_code = error.code;
        result.error_message = error_text(error);
        if (error.is_error() && !first_error.is_error()) first_error = error;
        if (error.is_error() || update.max_version_level == image().feature_level(update.feature)) continue;
        if (update.feature == metadata::kraft_version_feature) continue;  // the driver has raft write it
        if (update.feature == metadata::elr_version_feature && update.max_version_level > 0)
            std::ranges::move(settle_min_in_sync(image(), config()), std::back_inserter(settings));
        protocol::FeatureLevelRecord record;
        record.name = update.feature.owned();
        record.feature_level = update.max_version_level;
        outcome.records.push_back({std::move(record), 0});
    }
    outcome.records.insert(outcome.records.begin(), std::make_move_iterator(settings.begin()),
                           std::make_move_iterator(settings.end()));
    // All levels change, or none.
    if (first_error.is_error()) {
        outcome.records.clear();
        outcome.response.results.clear();
        outcome.response.error_code = first_error.code;
        outcome.response.error_message = error_text(first_error);
    }
    if (request.validate_only) outcome.records.clear();
    return outcome;
}

}  // namespace moldau::controller
