#pragma once
// The settings of a share group that concern the leaders of its partitions. Pure.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include <moldau/metadata/configs.h>
#include <moldau/share/deliveries.h>

namespace moldau::share {

inline constexpr std::string_view share_version_feature = "share.version";

/// Whether the cluster has turned share groups on.
inline bool serves_share_groups(const metadata::Image& image) {
    return image.feature_level(share_version_feature) >= 1;
}

/// Where a share partition without a start offset begins.
struct OffsetReset {
    enum class Kind : std::uint8_t { latest, earliest, by_duration };
    Kind kind = Kind::latest;
    std::int64_t age_ms = 0;  ///< by_duration
};

struct ShareSettings {
    DeliveryRules rules{};
    OffsetReset reset{};
    bool reads_committed = false;
    std::string dead_letter_topic{};  ///< empty: none
    bool copies_records = false;      ///< into their dead letters
};

/// The broker's defaults and bounds, which do not change while it runs.
class BrokerShareSettings {
 public:
    explicit BrokerShareSettings(const metadata::ConfigView& config);

    /// Returns the group's own settings within the broker's bounds, and the broker's where it has none.
    ShareSettings of_group(const metadata::Image& image, const std::string& group) const;
    /// Returns only DeliveryRules::lock_duration_ms, which each response has.
    std::int64_t lock_duration_ms(const metadata::Image& image, const std::string& group) const;

 private:
    struct Bounded {
        std::int64_t by_default;
        std::int64_t min;
        std::int64_t max;
    };
    static std::int64_t value_of(const metadata::ConfigMap& own, std::string_view key, const Bounded& bounds);

    Bounded lock_duration_ms_;
    Bounded count_limit_;
    Bounded max_locks_;
};

/// Parses a value of share.auto.offset.reset. Durations are those of ISO 8601 with days, hours, minutes and seconds.
std::optional<OffsetReset> parse_offset_reset(std::string_view text);

}  // namespace moldau::share
