#pragma once
// The schema registry: Confluent's REST API over the topic _schemas. Owned by app; runs on its own shard.

#include <memory>

#include <moldau/http/service.h>
#include <moldau/net/credentials.h>

namespace moldau::registry {

class Registry : public http::Service {
 public:
    /// Serves a request of the REST API in this process, with the rights of `principal`. Uses the request's method,
    /// path, query and body. The whole body of the response is in `body`. Requires: called on `home`, which may be any
    /// shard.
    virtual runtime::Task<http::Response> call(runtime::Shard& home, http::Principal principal,
                                               http::Request request) = 0;
};

/// The way to the brokers, with the node's own credentials.
struct Brokers {
    runtime::Endpoint bootstrap;
    net::Credentials credentials;
};

/// Requires: on `host.shard`.
std::unique_ptr<Registry> make_registry(const http::Host& host, Brokers brokers);

}  // namespace moldau::registry
