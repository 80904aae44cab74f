#include "settings.h"

#include "../assignors/assignors.h"
#include "../group_settings.h"

namespace moldau::coordinator::consumer {

std::vector<std::string> served_assignors(const std::vector<std::string>& configured) {
    std::vector<std::string> served;
    for (std::string name : configured) {
        if (name == "org.apache.kafka.coordinator.group.assignor.UniformAssignor") name = "uniform";
        if (name == "org.apache.kafka.coordinator.group.assignor.RangeAssignor") name = "range";
        if (find_assignor(name) != nullptr) served.push_back(std::move(name));
    }
    return served.empty() ? ConsumerGroupOptions().assignors : served;
}

Settings settings_of(const Turn& turn, std::string_view group_id) {
    const ConsumerGroupOptions& broker = turn.options.consumer;
    const metadata::Image& image = *turn.context.image;
    const GroupSettings own(image, group_id);
    const IntervalOptions assignment_interval =
        with_dynamic_default(broker.assignment_interval, image, broker.broker, "group.consumer.assignment.interval.ms");
    return {own.number("consumer.session.timeout.ms", broker.session_timeout),
            own.number("consumer.heartbeat.interval.ms", broker.heartbeat_interval),
            own.number("consumer.assignment.interval.ms", assignment_interval)};
}

}  // namespace moldau::coordinator::consumer
