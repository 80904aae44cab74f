#include "settings.h"

#include <moldau/base/number.h>
#include <moldau/config/config_def.h>

#include "../group_settings.h"

namespace moldau::coordinator::streams {

Settings settings_of(const Turn& turn, std::string_view group_id) {
    const StreamsGroupOptions& broker = turn.options.streams;
    const metadata::Image& image = *turn.context.image;
    const GroupSettings own(image, group_id);
    const IntervalOptions assignment_interval =
        with_dynamic_default(broker.assignment_interval, image, broker.broker, "group.streams.assignment.interval.ms");
    const std::string* lag = own.text("streams.acceptable.recovery.lag");
    const auto own_lag = lag == nullptr ? std::nullopt : parse_number<std::int64_t>(trimmed(*lag));
    const std::string* tags = own.text("streams.rack.aware.assignment.tags");
    return {
        .session_timeout_ms = own.number("streams.session.timeout.ms", broker.session_timeout),
        .heartbeat_interval_ms = own.number("streams.heartbeat.interval.ms", broker.heartbeat_interval),
        .assignment_interval_ms = own.number("streams.assignment.interval.ms", assignment_interval),
        .initial_delay_ms = own.number("streams.initial.rebalance.delay.ms", {broker.initial_delay_ms, 0, INT32_MAX}),
        .standby_replicas =
            own.number("streams.num.standby.replicas", {broker.standby_replicas, 0, broker.max_standby_replicas}),
        .task_offset_interval_ms = own.number("streams.task.offset.interval.ms", broker.task_offset_interval),
        .acceptable_recovery_lag = own_lag.value_or(broker.acceptable_recovery_lag),
        .rack_tags = tags == nullptr ? broker.rack_tags : metadata::parse_list(*tags)};
}

}  // namespace moldau::coordinator::streams
