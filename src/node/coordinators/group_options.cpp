#include "group_options.h"

#include <algorithm>

#include <moldau/base/text.h>

namespace moldau::node {
namespace {

std::int32_t integer_setting(const metadata::ConfigView& config, std::string_view key) {
    return static_cast<std::int32_t>(metadata::parse_integer(config.broker_value(key).value()));
}

/// Reads group.KIND.NAME with its bounds, group.KIND.min.NAME and group.KIND.max.NAME.
coordinator::IntervalOptions group_interval(const metadata::ConfigView& config, std::string_view kind,
                                            std::string_view name) {
    const auto number = [&](std::string_view bound) {
        return integer_setting(config, fmt::format("group.{}.{}{}", kind, bound, name));
    };
    return {number(""), number("min."), number("max.")};
}

}  // namespace

coordinator::ConsumerGroupOptions consumer_group_options(const metadata::ConfigView& config) {
    const auto text = [&](std::string_view key) { return config.broker_value(key).value(); };
    const std::string policy = text("group.consumer.migration.policy");
    const bool migrates_both_ways = is_same_word(policy, "BIDIRECTIONAL");
    const auto protocols = metadata::parse_list(text("group.coordinator.rebalance.protocols"));
    return {.is_enabled = std::ranges::contains(protocols, "consumer"),
            .max_size = integer_setting(config, "group.consumer.max.size"),
            .session_timeout = group_interval(config, "consumer", "session.timeout.ms"),
            .heartbeat_interval = group_interval(config, "consumer", "heartbeat.interval.ms"),
            .assignment_interval = group_interval(config, "consumer", "assignment.interval.ms"),
            .assignors = metadata::parse_list(text("group.consumer.assignors")),
            .allows_upgrade = migrates_both_ways || is_same_word(policy, "UPGRADE"),
            .allows_downgrade = migrates_both_ways || is_same_word(policy, "DOWNGRADE"),
            .broker = config.node()};
}

coordinator::ShareGroupOptions share_group_options(const metadata::ConfigView& config) {
    return {.max_size = integer_setting(config, "group.share.max.size"),
            .session_timeout = group_interval(config, "share", "session.timeout.ms"),
            .heartbeat_interval = group_interval(config, "share", "heartbeat.interval.ms"),
            .assignment_interval = group_interval(config, "share", "assignment.interval.ms"),
            .broker = config.node()};
}

coordinator::StreamsGroupOptions streams_group_options(const metadata::ConfigView& config) {
    const auto text = [&](std::string_view key) { return config.broker_value(key).value(); };
    return {.max_size = integer_setting(config, "group.streams.max.size"),
            .session_timeout = group_interval(config, "streams", "session.timeout.ms"),
            .heartbeat_interval = group_interval(config, "streams", "heartbeat.interval.ms"),
            .assignment_interval = group_interval(config, "streams", "assignment.interval.ms"),
            .task_offset_interval = {integer_setting(config, "group.streams.task.offset.interval.ms"),
                                     integer_setting(config, "group.streams.min.task.offset.interval.ms"), INT32_MAX},
            .initial_delay_ms = integer_setting(config, "group.streams.initial.rebalance.delay.ms"),
            .standby_replicas = integer_setting(config, "group.streams.num.standby.replicas"),
            .max_standby_replicas = integer_setting(config, "group.streams.max.standby.replicas"),
            .acceptable_recovery_lag = metadata::parse_integer(text("group.streams.acceptable.recovery.lag")),
            .rack_tags = metadata::parse_list(text("group.streams.rack.aware.assignment.tags")),
            .broker = config.node()};
}

}  // namespace moldau::node
