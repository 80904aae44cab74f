#include "group_settings.h"

#include <algorithm>

#include <moldau/base/number.h>
#include <moldau/config/config_def.h>

namespace moldau::coordinator {
namespace {

std::int32_t clamped_setting(const metadata::ConfigMap& settings, std::string_view key, const IntervalOptions& broker) {
    const std::string* text = settings.find(key);
    const auto value = text == nullptr ? std::nullopt : parse_number<std::int32_t>(trimmed(*text));
    return value ? std::clamp(*value, broker.min_ms, std::max(broker.min_ms, broker.max_ms)) : broker.default_ms;
}

}  // namespace

std::int32_t GroupSettings::number(std::string_view key, const IntervalOptions& broker) const {
    return clamped_setting(own_, key, broker);
}

IntervalOptions with_dynamic_default(IntervalOptions options, const metadata::Image& image, NodeId broker,
                                     std::string_view key) {
    for (const std::string& name : {std::string(), std::to_string(broker.value())})
        options.default_ms = clamped_setting(image.configs_of({metadata::ResourceType::broker, name}), key, options);
    return options;
}

}  // namespace moldau::coordinator
