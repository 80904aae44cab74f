#pragma once
// The first requests on a connection to another node: which versions it serves, and whether it is the expected node.
// Its name may still resolve to an address that another node has taken over.

#include <string>

#include <moldau/net/channel.h>

namespace moldau::net {

struct Handshake {
    ServedVersions served;
    /// False for a bootstrap server, and for a peer that does not permit the check.
    bool is_verified = false;
};

/// Fails with Errc::io if the peer is another node, and otherwise as Client::call().
runtime::Task<Result<Handshake>> shake_hands(Client& client, const RemoteNode& expected, const std::string& cluster_id,
                                             runtime::TimePoint deadline);

}  // namespace moldau::net
