#include <fmt/chrono.h>
#include <fmt/ranges.h>

#include <moldau/api/audit_log.h>
#include <moldau/base/json.h>
#include <moldau/metrics/shard_metrics.h>
#include <moldau/protocol/api_table.h>

namespace moldau::api {
namespace {

/// Clients choose the names of resources.
constexpr std::size_t max_audit_field_bytes = 4096;

std::string audit_fields(const net::Peer& peer, const AuditEvent& event) {
    Json json;
    json.begin_object();
    const auto add = [&json](std::string_view name, std::string_view value) {
        if (!value.empty()) json.bytes_field(name, bytes_of(value.substr(0, max_audit_field_bytes)));
    };
    const protocol::ApiInfo* api = protocol::find_api(peer.api_key);
    add("type", event.type);
    add("result", event.result);
    add("principal", event.principal.empty() ? peer.principal : event.principal);
    if (event.type == "login") add("groups", fmt::to_string(fmt::join(peer.groups, ";")));
    add("address", peer.address.host);
    add("listener", peer.listener);
    if (peer.is_forwarded) json.field("forwarded", true);
    add("mechanism", event.mechanism);
    if (api != nullptr && event.type != "login") add("api", api->name);
    add("operation", event.operation);
    add("resource_type", event.resource_type);
    add("resource", event.resource);
    add("reason", event.reason);
    return json.take().substr(1);
}

std::string audit_line(Timestamp time, std::string_view fields, std::uint64_t count) {
    return fmt::format("{{\"time\":\"{:%Y-%m-%dT%H:%M:%S}.{:03}Z\",{},\"count\":{}}}\n",
                       fmt::gmtime(static_cast<std::time_t>(time.value() / 1000)), time.value() % 1000, fields, count);
}

}  // namespace

void AuditLog::record(runtime::Shard& shard, const net::Peer& peer, const AuditEvent& event) {
    if (!is_enabled_) return;
    const Timestamp now = shard.clock().wall_time();
    std::string fields = audit_fields(peer, event);
    const bool is_kept = state_.with([&](State& state) {
        if (const auto known = state.recent.find(fields); known != state.recent.end()) {
            known->second.last = now;
            ++known->second.repeats;
            return true;
        }
        // One request may change many thousand topics. Denials cannot use up that room.
        constexpr std::size_t max_held_change_bytes = 16 * max_held_bytes;
        if (state.lines.size() > (event.type == "change" ? max_held_change_bytes : max_held_bytes)) return false;
        state.lines += audit_line(now, fields, 1);
        // The order of changes matters, so none is merged into an earlier line.
        if (event.type != "change" && state.recent_bytes < max_held_bytes) {
            state.recent_bytes += fields.size();
            state.recent.emplace(std::move(fields), Recent{now, now});
        }
        return true;
    });
    if (!is_kept) shard.metrics().lost_audit_events.add();
}

std::string AuditLog::take(Timestamp now, bool is_last) {
    return state_.with([&](State& state) {
        std::erase_if(state.recent, [&](const auto& entry) {
            const auto& [fields, recent] = entry;
            if (!is_last && std::abs(now - recent.first) < repeat_window_ms) return false;
            if (recent.repeats > 0) state.lines += audit_line(recent.last, fields, recent.repeats);
            state.recent_bytes -= fields.size();
            return true;
        });
        return std::exchange(state.lines, {});
    });
}

}  // namespace moldau::api
