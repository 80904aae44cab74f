#include <algorithm>
#include <chrono>
#include <optional>

#include <moldau/base/log.h>
#include <moldau/net/remote_nodes.h>
#include <moldau/runtime/endpoint_text.h>

namespace moldau::net {
namespace {

constexpr runtime::Duration reminder_interval = std::chrono::seconds(30);
/// Longer than an attempt to connect and the pause after it.
constexpr runtime::Duration failure_memory = std::chrono::minutes(1);
/// Limits the lines about a node that comes and goes.
constexpr runtime::Duration quiet_time_after_return = std::chrono::seconds(5);

std::string describe_node(const RemoteNode& node) {
    if (node.id < NodeId(0)) return fmt::format("bootstrap controller {}", to_text(node.endpoint));
    return fmt::format("{} {} at {}", node.role == NodeRole::broker ? "broker" : "controller", node.id,
                       to_text(node.endpoint));
}

}  // namespace

void RemoteNodes::report_unreachable(const RemoteNode& node, const Error& error, runtime::TimePoint now) {
    const auto level = outages_.with([&](auto& outages) -> std::optional<log::Level> {
        Outage& outage = outages[{node.role, node.id}];
        outage.unreachable_until = now + failure_memory;
        if (now < outage.next_line_at) return std::nullopt;
        outage.next_line_at = now + reminder_interval;
        const bool is_reminder = std::exchange(outage.is_logged, true);
        // A closed port is normal while a node restarts.
        return error.code == Errc::closed && !is_reminder ? log::Level::info : log::Level::warn;
    });
    if (level) log::at(*level, "{} cannot be reached: {}", describe_node(node), error.message);
}

void RemoteNodes::report_reachable(const RemoteNode& node, runtime::TimePoint now) {
    const bool was_logged = outages_.with([&](auto& outages) {
        Outage& outage = outages[{node.role, node.id}];
        outage.unreachable_until = runtime::TimePoint::min();
        outage.next_line_at = std::min(outage.next_line_at, now + quiet_time_after_return);
        return std::exchange(outage.is_logged, false);
    });
    if (was_logged) log::info("{} can be reached again", describe_node(node));
}

std::vector<NodeId> RemoteNodes::unreachable_brokers(runtime::TimePoint now) const {
    return outages_.with([now](const auto& outages) {
        std::vector<NodeId> brokers;
        for (const auto& [node, outage] : outages)
            if (node.first == NodeRole::broker && now < outage.unreachable_until) brokers.push_back(node.second);
        return brokers;
    });
}

}  // namespace moldau::net
