#pragma once
// The web console: embedded pages and a JSON API. It is a Kafka client that logs in with each user's credentials, so
// the brokers enforce that user's ACLs and quotas. Owned by app; runs on its own shard.

#include <memory>

#include <moldau/http/service.h>
#include <moldau/registry/registry.h>
#include <moldau/security/openid.h>

namespace moldau::console {

struct Options {
    registry::Registry* registry = nullptr;  ///< null: it is off on this node
    bool is_read_only = false;
    security::OpenIdClient* identity_provider = nullptr;  ///< null: no single sign-on
    runtime::Workers* provider_workers = nullptr;
    std::string cluster_name{};
};

/// `brokers` serve only the history of the charts. Requires: on `host.shard`.
std::unique_ptr<http::Service> make_console(const http::Host& host, Options options, registry::Brokers brokers);

}  // namespace moldau::console
