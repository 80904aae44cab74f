#include <algorithm>
#include <optional>

#include <fmt/ranges.h>

#include <moldau/base/plural.h>
#include <moldau/node/decision_events.h>
#include <moldau/runtime/endpoint_text.h>

namespace moldau::node {
namespace {

std::vector<NodeId> nodes_except(std::vector<NodeId> nodes, const std::vector<NodeId>& excluded) {
    std::erase_if(nodes, [&excluded](NodeId id) { return std::ranges::count(excluded, id) > 0; });
    return nodes;
}

/// Sorts the nodes, so that partitions with the same set share a line.
std::string node_set_text(std::vector<NodeId> nodes) {
    std::ranges::sort(nodes);
    return fmt::format("[{}]", fmt::join(nodes, ","));
}

std::string leader_text(NodeId leader) {
    return leader == no_node ? "none" : fmt::to_string(leader.value());
}

/// `subject`: the broker that the line has named already.
std::string cause_text(const DecisionCause& cause, NodeId subject = no_node) {
    if (cause.broker == no_node) return cause.text;
    return cause.broker == subject ? "it " + cause.text : fmt::format("broker {} {}", cause.broker, cause.text);
}

std::optional<std::string> move_text(const metadata::Partition& before, const metadata::Partition& after) {
    const auto old_target = nodes_except(before.replicas, before.removing_replicas);
    const auto target = nodes_except(after.replicas, after.removing_replicas);
    const bool was_moving = !before.adding_replicas.empty() || !before.removing_replicas.empty();
    if (!after.adding_replicas.empty() || !after.removing_replicas.empty()) {
        if (target == old_target) return std::nullopt;
        return fmt::format("move from {} to {} begins",
                           node_set_text(nodes_except(after.replicas, after.adding_replicas)), node_set_text(target));
    }
    if (was_moving && target == old_target) return fmt::format("move to {} is complete", node_set_text(target));
    if (was_moving)
        return fmt::format("move to {} is cancelled, replicas are {}", node_set_text(old_target),
                           node_set_text(target));
    if (before.replicas == after.replicas) return std::nullopt;
    return fmt::format("replicas [{}] -> [{}]", fmt::join(before.replicas, ","), fmt::join(after.replicas, ","));
}

std::optional<LogEvent> partition_event(const metadata::Partition& before, const metadata::Partition& after,
                                        const DecisionCause& cause) {
    LogEvent event;
    std::vector<std::string> changes;
    if (auto move = move_text(before, after)) changes.push_back(std::move(*move));
    if (before.leader != after.leader) {
        changes.push_back(fmt::format("leader {} -> {}", leader_text(before.leader), leader_text(after.leader)));
        const bool is_unclean = after.leader != no_node && std::ranges::count(before.isr, after.leader) == 0 &&
                                after.leader_recovery_state == metadata::LeaderRecoveryState::recovering;
        event.is_unclean_election = is_unclean;
        if (is_unclean) changes.back() += " by an unclean election (committed records may be lost)";
        if (is_unclean || (after.leader == no_node && cause.is_failure)) event.level = log::Level::warn;
    }
    if (!std::ranges::is_permutation(before.isr, after.isr))
        changes.push_back(
            fmt::format("in-sync replicas {} -> {}", node_set_text(before.isr), node_set_text(after.isr)));
    if (!std::ranges::is_permutation(before.elr, after.elr))
        changes.push_back(
            fmt::format("eligible leaders {} -> {}", node_set_text(before.elr), node_set_text(after.elr)));
    if (changes.empty()) return std::nullopt;
    event.text = fmt::format("{}, because {}", fmt::join(changes, ", "), cause_text(cause));
    return event;
}

std::optional<LogEvent> broker_event(const protocol::MetadataRecord& record, const DecisionCause& cause) {
    const auto event = [&cause](NodeId broker, std::string_view change) {
        return LogEvent{cause.is_failure ? log::Level::warn : log::Level::info,
                        fmt::format("broker {} {}, because {}", broker, change, cause_text(cause, broker))};
    };
    if (const auto* registration = std::get_if<protocol::RegisterBrokerRecord>(&record)) {
        std::vector<std::string> addresses;
        addresses.reserve(registration->end_points.size());
        for (const auto& endpoint : registration->end_points)
            addresses.push_back(runtime::to_text({endpoint.host.str(), endpoint.port}));
        return event(registration->broker_id, fmt::format("is registered at {} with epoch {}",
                                                          fmt::join(addresses, " and "), registration->broker_epoch));
    }
    // A decision about a broker changes settings only when it raises min.insync.replicas.
    if (const auto* setting = std::get_if<protocol::ConfigRecord>(&record);
        setting != nullptr && cause.broker != no_node)
        return LogEvent{log::Level::info,
                        setting->resource_name.view().empty()
                            ? "min.insync.replicas is raised to 2, because it is not set and topics get three replicas"
                            : fmt::format("topic {} keeps min.insync.replicas=1, because it has two replicas",
                                          setting->resource_name)};
    if (const auto* removal = std::get_if<protocol::UnregisterBrokerRecord>(&record))
        return event(removal->broker_id, "is unregistered");
    if (const auto* change = std::get_if<protocol::BrokerRegistrationChangeRecord>(&record)) {
        if (change->fenced != 0) return event(change->broker_id, change->fenced > 0 ? "is fenced" : "is unfenced");
        if (change->in_controlled_shutdown > 0) return event(change->broker_id, "hands over its partitions");
        if (!change->log_dirs.empty()) return event(change->broker_id, "has fewer log directories");
    }
    return std::nullopt;
}

}  // namespace

DecisionCause cause_of(const protocol::BrokerRegistrationRequest& request, const metadata::Image& image) {
    const NodeId id = request.broker_id;
    const metadata::BrokerRegistration* previous = image.find_broker(id);
    if (previous == nullptr) return {id, "is new in the cluster"};
    if (previous->incarnation_id == request.incarnation_id) return {id, "has repeated its registration"};
    for (const Uuid& directory : previous->log_dirs)
        if (std::ranges::count(request.log_dirs, directory) == 0)
            return {
                id,
                fmt::format("has restarted with a new log directory, without the replicas of directory {}", directory),
                true};
    if (previous->epoch == request.previous_broker_epoch) return {id, "has restarted after an orderly stop"};
    return {id, "has restarted after an unclean stop or with replaced data"};
}

DecisionCause cause_of(const protocol::BrokerHeartbeatRequest& request, const metadata::Image& image) {
    const NodeId id = request.broker_id;
    if (request.want_shut_down) return {id, "is shutting down cleanly"};
    if (const metadata::BrokerRegistration* broker = image.find_broker(id))
        for (const Uuid& directory : request.offline_log_dirs)
            if (std::ranges::count(broker->log_dirs, directory) > 0)
                return {id, fmt::format("reports that log directory {} has failed", directory), true};
    if (request.want_fence) return {id, "asks to be fenced (its own log has the reason)", true};
    return {id, "sends heartbeats and is ready to serve"};
}

DecisionCause cause_of(const protocol::AlterPartitionRequest& request, const metadata::Image& /*image*/) {
    return {request.broker_id, "reports as leader which followers keep up"};
}

DecisionCause cause_of(const protocol::AssignReplicasToDirsRequest& request, const metadata::Image& /*image*/) {
    return {request.broker_id, "reports that its replica is offline or lost", true};
}

std::vector<LogEvent> decision_events(const metadata::Image& before, const metadata::Image& after,
                                      std::span<const controller::VersionedRecord> records, const DecisionCause& cause,
                                      bool is_brief) {
    std::vector<LogEvent> events;
    for (const auto& each : records)
        if (auto event = broker_event(each.record, cause)) events.push_back(std::move(*event));
    for (const auto& each : records) {
        const auto* change = std::get_if<protocol::PartitionChangeRecord>(&each.record);
        if (change == nullptr) continue;
        const auto recovering = static_cast<std::int8_t>(metadata::LeaderRecoveryState::recovering);
        // A partition may still be recovering from an earlier unclean election, so its record leaves that state out.
        const bool may_be_unclean = change->leader_recovery_state == recovering ||
                                    (change->leader >= NodeId(0) && change->isr && change->isr->size() == 1);
        if (is_brief && change->leader != no_node && !may_be_unclean) continue;
        const metadata::Partition* old_state = before.find_partition(change->topic_id, change->partition_id);
        const metadata::Partition* new_state = after.find_partition(change->topic_id, change->partition_id);
        if (old_state == nullptr || new_state == nullptr) continue;
        if (auto event = partition_event(*old_state, *new_state, cause)) {
            event->partition = fmt::format("{}-{}", after.find_topic(change->topic_id)->name, change->partition_id);
            events.push_back(std::move(*event));
        }
    }
    return events;
}

std::size_t count_partition_changes(std::span<const controller::VersionedRecord> records,
                                    std::span<const LogEvent> events) {
    const auto changes = std::ranges::count_if(records, [](const controller::VersionedRecord& each) {
        return std::holds_alternative<protocol::PartitionChangeRecord>(each.record);
    });
    const auto described = std::ranges::count_if(events, [](const LogEvent& each) { return !each.partition.empty(); });
    return static_cast<std::size_t>(changes - described);
}

LogEvent undescribed_changes(std::size_t count, const DecisionCause& cause) {
    return {log::Level::info,
            fmt::format("{}, because {}; the log level DEBUG shows each",
                        counted(count, "more partition changes", "more partitions change"), cause_text(cause))};
}

}  // namespace moldau::node
