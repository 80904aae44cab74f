#include <algorithm>
#include <utility>

#include <moldau/base/iso_duration.h>
#include <moldau/base/number.h>
#include <moldau/config/config_def.h>
#include <moldau/share/settings.h>

namespace moldau::share {
namespace {

constexpr std::int16_t level_with_dead_letters = 2;

}  // namespace

std::optional<OffsetReset> parse_offset_reset(std::string_view text) {
    constexpr std::string_view prefix = "by_duration:";
    const std::string lower = lower_case(trimmed(text));
    if (lower == "latest") return OffsetReset{};
    if (lower == "earliest") return OffsetReset{.kind = OffsetReset::Kind::earliest};
    if (!lower.starts_with(prefix)) return std::nullopt;
    const auto age_ms = parse_iso_duration_ms(std::string_view(lower).substr(prefix.size()));
    if (!age_ms) return std::nullopt;
    return OffsetReset{.kind = OffsetReset::Kind::by_duration, .age_ms = *age_ms};
}

BrokerShareSettings::BrokerShareSettings(const metadata::ConfigView& config) {
    const auto number = [&config](std::string_view key) {
        return metadata::parse_integer(config.broker_value(key).value());
    };
    lock_duration_ms_ = {number("group.share.record.lock.duration.ms"),
                         number("group.share.min.record.lock.duration.ms"),
                         number("group.share.max.record.lock.duration.ms")};
    count_limit_ = {number("group.share.delivery.count.limit"), number("group.share.min.delivery.count.limit"),
                    number("group.share.max.delivery.count.limit")};
    max_locks_ = {number("group.share.partition.max.record.locks"),
                  number("group.share.min.partition.max.record.locks"),
                  number("group.share.max.partition.max.record.locks")};
}

std::int64_t BrokerShareSettings::value_of(const metadata::ConfigMap& own, std::string_view key,
                                           const Bounded& bounds) {
    const std::string* text = own.find(key);
    const auto value = text == nullptr ? std::nullopt : parse_number<std::int64_t>(trimmed(*text));
    // The bounds may have changed since the group's setting was made.
    return value ? std::clamp(*value, bounds.min, std::max(bounds.min, bounds.max)) : bounds.by_default;
}

std::int64_t BrokerShareSettings::lock_duration_ms(const metadata::Image& image, const std::string& group) const {
    return value_of(image.configs_of({metadata::ResourceType::group, group}), "share.record.lock.duration.ms",
                    lock_duration_ms_);
}

ShareSettings BrokerShareSettings::of_group(const metadata::Image& image, const std::string& group) const {
    const metadata::ConfigMap& own = image.configs_of({metadata::ResourceType::group, group});
    const auto word = [&own](std::string_view key) {
        const std::string* text = own.find(key);
        return text == nullptr ? std::string() : lower_case(trimmed(*text));
    };
    ShareSettings settings;
    settings.reset = parse_offset_reset(word("share.auto.offset.reset")).value_or(OffsetReset());
    settings.reads_committed = word("share.isolation.level") == "read_committed";
    const std::string* topic = own.find(std::string_view("errors.deadletterqueue.topic.name"));
    if (topic != nullptr && image.feature_level(share_version_feature) >= level_with_dead_letters)
        settings.dead_letter_topic = trimmed(*topic);
    settings.copies_records = word("errors.deadletterqueue.copy.record.enable") == "true";
    settings.rules = {
        .lock_duration_ms = lock_duration_ms(image, group),
        .count_limit = static_cast<std::int16_t>(value_of(own, "share.delivery.count.limit", count_limit_)),
        .max_locks = value_of(own, "share.partition.max.record.locks", max_locks_),
        .allows_renewal = word("share.renew.acknowledge.enable") != "false",
        .has_dead_letters = !settings.dead_letter_topic.empty()};
    return settings;
}

}  // namespace moldau::share
