#pragma once
// Decides whether an HTTP call may take the proxy that the environment names.

#include <string>

#include <moldau/security/http_client.h>

namespace moldau::security {

struct ProxyRoute {
    std::string no_proxy;     ///< for CURLOPT_NOPROXY, which also applies to the targets of redirects
    std::string note{};       ///< for errors: names the proxy that the call takes, or leaves out to protect a secret
    bool is_relayed = false;  ///< the proxy reads the request, so a response may be its own
};

/// Calls for this machine go directly, and so do those that would show a password or a token to the proxy.
/// Requires: libcurl is loaded.
ProxyRoute choose_proxy_route(const HttpCall& call);

}  // namespace moldau::security
