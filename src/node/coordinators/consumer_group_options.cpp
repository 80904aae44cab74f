#include "consumer_group_options.h"

#include <algorithm>

#include <moldau/config/config_def.h>

namespace moldau::node {

coordinator::ConsumerGroupOptions consumer_group_options(const metadata::ConfigView& config) {
    const auto text = [&](std::string_view key) { return config.broker_value(key).value(); };
    const auto number = [&](std::string_view key) {
        return static_cast<std::int32_t>(metadata::parse_integer(text(key)));
    };
    const std::string policy = text("group.consumer.migration.policy");
    const bool migrates_both_ways = is_same_word(policy, "BIDIRECTIONAL");
    const auto protocols = metadata::parse_list(text("group.coordinator.rebalance.protocols"));
    return {.is_enabled = std::ranges::count(protocols, "consumer") > 0,
            .max_size = number("group.consumer.max.size"),
            .session_timeout = {number("group.consumer.session.timeout.ms"),
                                number("group.consumer.min.session.timeout.ms"),
                                number("group.consumer.max.session.timeout.ms")},
            .heartbeat_interval = {number("group.consumer.heartbeat.interval.ms"),
                                   number("group.consumer.min.heartbeat.interval.ms"),
                                   number("group.consumer.max.heartbeat.interval.ms")},
            .assignment_interval = {number("group.consumer.assignment.interval.ms"),
                                    number("group.consumer.min.assignment.interval.ms"),
                                    number("group.consumer.max.assignment.interval.ms")},
            .assignors = metadata::parse_list(text("group.consumer.assignors")),
            .allows_upgrade = migrates_both_ways || is_same_word(policy, "UPGRADE"),
            .allows_downgrade = migrates_both_ways || is_same_word(policy, "DOWNGRADE"),
            .broker = config.node()};
}

}  // namespace moldau::node
