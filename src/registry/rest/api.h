#pragma once
// Serves one request of the REST API: catches up, checks the caller's rights, runs the handler and stores its change.
// Owned by the registry; on its shard.

#include "driver/replica.h"
#include "routes.h"

namespace moldau::registry {

class Api {
 public:
    Api(Replica& replica, http::Users& users) : replica_(replica), users_(users) {}

    runtime::Task<http::Response> serve(const http::Principal& principal, http::Request request);

 private:
    runtime::Task<Outcome<Change>> decide(const http::Principal& principal, http::Request& request);
    /// Runs the handler on the present state, after the check of the rights.
    runtime::Task<Outcome<Change>> run(const http::Principal& principal, const Route& route, Call& call);
    runtime::Task<Outcome<>> authorize(const http::Principal& principal, Need need, const Call& call);
    /// Checks the further rights that the request's parameters and fields need.
    runtime::Task<Outcome<>> authorize_options(const http::Principal& principal, const Route& route, const Call& call);

    Replica& replica_;
    http::Users& users_;
};

http::Response response_of(const Problem& problem);

}  // namespace moldau::registry
