#pragma once
// The listeners of server.properties: where we listen and what we tell clients.

#include <functional>
#include <string>
#include <vector>

#include <moldau/base/result.h>
#include <moldau/config/properties.h>
#include <moldau/metadata/image.h>
#include <moldau/posix/transport.h>

namespace moldau::app {

struct ListenerOptions {
    std::string name;
    runtime::Endpoint bind;         ///< an empty host is every address
    metadata::Endpoint advertised;  ///< a host that clients can reach, as far as anyone can know
    bool controller = false;
    /// Set if the settings name port 0. The node registers before it listens, so it must know the port early.
    posix::ReservedPort reserved_port;
};

struct Listeners {
    std::vector<ListenerOptions> all;
    std::vector<std::string> warnings;  ///< doubtful settings, in words for the operator
};

/// From listeners, advertised.listeners, controller.listener.names and listener.security.protocol.map.
/// `host_name` is asked once, and only where neither says a host. Errors name the key, the value and what to do.
/// `voter`: this node's entry in controller.quorum.voters, or null. Its host wins over `host_name` for its listener.
Result<Listeners> listeners_of(const metadata::Properties& properties, const std::function<std::string()>& host_name,
                               const metadata::Endpoint* voter);

}  // namespace moldau::app
