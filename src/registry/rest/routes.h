#pragma once
// The paths of the REST API, with the right and the freshness that each needs.

#include "handlers.h"

namespace moldau::registry {

/// The right on the path's subject.
enum class Need : std::uint8_t {
    login,  ///< the handler filters or checks
    describe,
    describe_version,  ///< or a readable subject references the version
    write,
    remove,
    alter_configs,
};

enum class Freshness : std::uint8_t {
    known,    ///< a hit in memory is enough
    current,  ///< catches up first; without a leader a hit in memory is enough
    leader,   ///< needs the leader
};

struct Route {
    http::Method method;
    std::string_view pattern;
    handlers::Handler* handler;
    Need need;
    Freshness freshness = Freshness::current;

    bool is_change() const { return need >= Need::write; }
    bool finds_by_schema() const { return handler == handlers::look_up || handler == handlers::register_version; }
    /// Config and mode belong to an alias itself.
    bool follows_alias() const { return pattern.contains("/subjects/{subject}"); }

    /// Runs the handler, unless the request asks for something that is not implemented.
    Outcome<Change> handle(const Call& call) const;
};

struct Match {
    const Route* route;
    std::string context;  ///< of a path that begins with /contexts/<name>; else empty
};

/// Finds the request's route and sets its parameters.
Outcome<Match> match_route(http::Request& request);

}  // namespace moldau::registry
