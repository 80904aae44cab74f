#include "storage/initial_voters.h"

#include <algorithm>

#include <fmt/format.h>

#include <moldau/base/number.h>
#include <moldau/config/config_def.h>
#include <moldau/config/listeners.h>
#include <moldau/config/quorum_settings.h>
#include <moldau/runtime/endpoint_text.h>

#include "arguments/values.h"

namespace moldau::cli {

namespace {

std::unexpected<Failure> refuse(std::string_view why) {
    return failed(FailureKind::invalid, fmt::format("--initial-controllers: {}", why));
}

std::string address_of(const raft::Endpoint& endpoint) {
    return runtime::to_text({endpoint.host, endpoint.port});
}

std::optional<raft::Voter> parse_voter(std::string_view entry, const std::string& listener) {
    const std::size_t at = entry.find('@');
    const std::size_t colon = entry.rfind(':');
    if (at == std::string_view::npos || colon == std::string_view::npos || colon < at) return std::nullopt;
    const auto id = parse_number<std::int32_t>(entry.substr(0, at));
    const auto address = metadata::parse_controller_address(entry.substr(at + 1, colon - at - 1), listener);
    const auto directory = DirectoryId::parse(entry.substr(colon + 1));
    if (!id || *id < 0 || !address || !directory || directory->is_zero()) return std::nullopt;
    return raft::Voter{.key = {NodeId(*id), *directory}, .endpoints = {{listener, address->host, address->port}}};
}

}  // namespace

Outcome<raft::VoterSet> parse_initial_voters(std::string_view text, const std::string& listener) {
    std::vector<raft::Voter> voters;
    for (const std::string& entry : metadata::parse_list(text)) {
        if (entry.empty()) continue;
        auto voter = parse_voter(entry, listener);
        if (!voter)
            return refuse(
                fmt::format("'{}' is not id@host:port:directory-id; 'moldau storage random-uuid' prints an id "
                            "for a directory",
                            entry));
        if (metadata::is_every_address(voter->endpoints.front().host))
            return refuse(fmt::format("in '{}', name an address at which the other nodes reach the controller", entry));
        for (const raft::Voter& other : voters) {
            if (other.key.id == voter->key.id) return refuse(fmt::format("node {} is listed twice", voter->key.id));
            if (other.key.directory_id == voter->key.directory_id)
                return refuse(
                    fmt::format("nodes {} and {} have the same directory id; each needs its own, from 'moldau "
                                "storage random-uuid'",
                                other.key.id, voter->key.id));
        }
        voters.push_back(std::move(*voter));
    }
    if (voters.empty()) return refuse("it lists no controller");
    return raft::VoterSet(std::move(voters));
}

Outcome<> check_own_entry(const raft::VoterSet& voters, const NodeProperties& node) {
    const raft::Voter* entry = voters.find(node.node_id);
    if (entry == nullptr) return {};
    if (!node.is_controller)
        return refuse(
            fmt::format("node {} is listed, but its process.roles is broker; add controller to it, or correct "
                        "node.id",
                        node.node_id));
    const raft::Endpoint& listed = entry->endpoints.front();
    const raft::Endpoint& own = node.controller_endpoints.front();
    const bool is_same_host = !node.names_controller_host || is_same_word(listed.host, own.host);
    if (is_same_host && listed.port == own.port) return {};
    return refuse(
        fmt::format("node {} is listed with {}, but its listener {} is at {}; make them the same, or set "
                    "advertised.listeners",
                    node.node_id, address_of(listed), own.listener, address_of(own)));
}

}  // namespace moldau::cli
