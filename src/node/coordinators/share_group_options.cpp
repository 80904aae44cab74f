#include "share_group_options.h"

#include <moldau/config/config_def.h>

namespace moldau::node {

coordinator::ShareGroupOptions share_group_options(const metadata::ConfigView& config) {
    const auto number = [&config](std::string_view key) {
        return static_cast<std::int32_t>(metadata::parse_integer(config.broker_value(key).value()));
    };
    return {.max_size = number("group.share.max.size"),
            .session_timeout = {number("group.share.session.timeout.ms"), number("group.share.min.session.timeout.ms"),
                                number("group.share.max.session.timeout.ms")},
            .heartbeat_interval = {number("group.share.heartbeat.interval.ms"),
                                   number("group.share.min.heartbeat.interval.ms"),
                                   number("group.share.max.heartbeat.interval.ms")},
            .assignment_interval = {number("group.share.assignment.interval.ms"),
                                    number("group.share.min.assignment.interval.ms"),
                                    number("group.share.max.assignment.interval.ms")},
            .broker = config.node()};
}

}  // namespace moldau::node
