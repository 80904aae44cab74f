#pragma once
// Looks up the settings of one group: its own value if it has one, otherwise the broker's.

#include <cstdint>
#include <string>
#include <string_view>

#include <moldau/coordinator/group_machine.h>

namespace moldau::coordinator {

/// Borrows from the image.
class GroupSettings {
 public:
    GroupSettings(const metadata::Image& image, std::string_view group_id)
        : own_(image.configs_of({metadata::ResourceType::group, std::string(group_id)})) {}

    /// Clamps the group's value, because the broker's bounds may have changed since it was set.
    std::int32_t number(std::string_view key, const IntervalOptions& broker) const;
    /// Returns null if the group has no value of its own.
    const std::string* text(std::string_view key) const { return own_.find(key); }

 private:
    const metadata::ConfigMap& own_;
};

/// Returns `options` with the value that the broker setting `key` has now. For settings that can change at run time.
IntervalOptions with_dynamic_default(IntervalOptions options, const metadata::Image& image, NodeId broker,
                                     std::string_view key);

}  // namespace moldau::coordinator
