#pragma once
// One request to the API, as its handler sees it. On the console's shard.

#include <moldau/console/console.h>

#include "history/history.h"
#include "input.h"
#include "login.h"

namespace moldau::console {

/// The searches and tails that are running.
struct Feeds {
    runtime::Gate gate;
    std::size_t count = 0;
    std::uint64_t read_bytes = 0;  ///< of all that have run
};

/// Calls the registry with the rights of one user.
struct RegistryAccess {
    runtime::Shard& shard;
    registry::Registry* registry;  ///< null: it is off
    http::Principal principal;

    /// `target`: a path with its query.
    runtime::Task<http::Response> call(http::Method method, std::string target, std::string body = {}) const;
};

struct Call {
    Input input;
    client::Session& session;  ///< for this request alone; connects at its first use
    std::shared_ptr<Login> login;
    RegistryAccess registry;
    Feeds& feeds;
    const Histories& histories;  ///< of all topics and groups, whatever the user may see
};

using Reply = runtime::Task<client::Outcome<http::Response>>;

}  // namespace moldau::console
