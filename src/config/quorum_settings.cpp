#include <algorithm>

#include <fmt/format.h>

#include <moldau/base/number.h>
#include <moldau/base/text.h>
#include <moldau/config/config_def.h>
#include <moldau/config/listeners.h>
#include <moldau/config/quorum_settings.h>

namespace moldau::metadata {
namespace {

/// Apache Kafka ignores a listener's name in front of the address, as in CONTROLLER://node1:9093.
std::string_view without_listener_name(std::string_view text) {
    const std::size_t separator = text.find("://");
    return separator == std::string_view::npos ? text : text.substr(separator + 3);
}

/// A single colon is left over from a port that was typed twice, or from an IPv6 address without a port.
bool is_host(std::string_view text) {
    return !text.empty() && is_plain_name(text, "-%._:") && std::ranges::count(text, ':') != 1;
}

}  // namespace

std::optional<Endpoint> parse_controller_address(std::string_view text, const std::string& listener) {
    text = without_listener_name(text);
    const std::size_t colon = text.rfind(':');
    if (colon == std::string_view::npos) return std::nullopt;
    std::string_view host = text.substr(0, colon);
    if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
    const auto port = parse_number<std::uint16_t>(text.substr(colon + 1));
    if (!is_host(host) || !port || *port == 0) return std::nullopt;
    return Endpoint{.name = listener, .host = std::string(host), .port = *port};
}

Result<std::map<NodeId, Endpoint>> parse_quorum_voters(std::string_view value, const std::string& listener) {
    std::map<NodeId, Endpoint> voters;
    for (const std::string& entry : parse_list(value)) {
        const std::size_t at = entry.find('@');
        const auto id = parse_number<std::int32_t>(std::string_view(entry).substr(0, at));
        const auto endpoint = at == std::string::npos
                                  ? std::nullopt
                                  : parse_controller_address(std::string_view(entry).substr(at + 1), listener);
        if (!id || *id < 0 || !endpoint)
            return fail(Errc::invalid,
                        fmt::format("controller.quorum.voters: '{}' is not id@host:port, e.g. 1@node1:9093", entry));
        if (is_every_address(endpoint->host))
            return fail(Errc::invalid,
                        fmt::format("controller.quorum.voters: in '{}', {} stands for all addresses of a machine; name "
                                    "an address at which the other nodes reach the controller",
                                    entry, endpoint->host));
        if (!voters.emplace(NodeId(*id), *endpoint).second)
            return fail(Errc::invalid,
                        fmt::format("controller.quorum.voters={}: node {} is listed twice; each controller has a "
                                    "node.id of its own",
                                    value, *id));
    }
    return voters;
}

Result<std::vector<Endpoint>> parse_bootstrap_servers(std::string_view value, const std::string& listener) {
    std::vector<Endpoint> servers;
    for (const std::string& entry : parse_list(value)) {
        // A single node may name its own listener on port 0, and never connects to it.
        if (entry.ends_with(":0")) continue;
        const auto endpoint = parse_controller_address(entry, listener);
        if (!endpoint)
            return fail(Errc::invalid, fmt::format("controller.quorum.bootstrap.servers: '{}' is not host:port, e.g. "
                                                   "node1:9093",
                                                   entry));
        servers.push_back(*endpoint);
    }
    return servers;
}

}  // namespace moldau::metadata
