#include "streams_group_options.h"

#include <moldau/config/config_def.h>

namespace moldau::node {

coordinator::StreamsGroupOptions streams_group_options(const metadata::ConfigView& config) {
    const auto text = [&](std::string_view key) { return config.broker_value(key).value(); };
    const auto number = [&](std::string_view key) {
        return static_cast<std::int32_t>(metadata::parse_integer(text(key)));
    };
    return {
        .max_size = number("group.streams.max.size"),
        .session_timeout = {number("group.streams.session.timeout.ms"), number("group.streams.min.session.timeout.ms"),
                            number("group.streams.max.session.timeout.ms")},
        .heartbeat_interval = {number("group.streams.heartbeat.interval.ms"),
                               number("group.streams.min.heartbeat.interval.ms"),
                               number("group.streams.max.heartbeat.interval.ms")},
        .assignment_interval = {number("group.streams.assignment.interval.ms"),
                                number("group.streams.min.assignment.interval.ms"),
                                number("group.streams.max.assignment.interval.ms")},
        .task_offset_interval = {number("group.streams.task.offset.interval.ms"),
                                 number("group.streams.min.task.offset.interval.ms"), INT32_MAX},
        .initial_delay_ms = number("group.streams.initial.rebalance.delay.ms"),
        .standby_replicas = number("group.streams.num.standby.replicas"),
        .max_standby_replicas = number("group.streams.max.standby.replicas"),
        .acceptable_recovery_lag = metadata::parse_integer(text("group.streams.acceptable.recovery.lag")),
        .rack_tags = metadata::parse_list(text("group.streams.rack.aware.assignment.tags")),
        .broker = config.node()};
}

}  // namespace moldau::node
