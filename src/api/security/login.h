#pragma once
// The server's side of SASL: nothing but ApiVersions precedes the login, and a session ends with its credential.

#include <moldau/api/security.h>

#include "../call.h"

namespace moldau::api {

/// Implements net::Service::identify().
Result<> identify_peer(Shell& shell, net::Peer& peer, const Result<std::optional<std::string>>& subject);

/// Returns whether the request may go to its handler. Requires: the peer has a login state.
bool passes_login(Shell& shell, const net::Request& request);
/// Serves a request that does not pass.
void serve_login(Shell& shell, net::Request request, runtime::Handler<net::Response> done);

/// Implements net::Service::revocation(): a login by SCRAM ends with its user or its delegation token.
std::string find_revocation(const Shell& shell, net::Peer& peer);
/// Returns a number that rises when the user is deleted and created again; `nullopt` if it has no SCRAM password.
std::optional<std::int64_t> scram_generation(const metadata::Image& image, std::string_view principal);

/// Finds users and tokens in the metadata as the shard has it now.
security::ScramLookup scram_lookup(const Shell& shell);

/// Counts and audits a login. `mechanism`: of SASL, or "TLS".
void report_login(Shell& shell, const net::Peer& peer, std::string_view mechanism, std::string_view claimed_user,
                  const Error* failure);

/// Implement the functions of ApiServices for HTTP.
runtime::Task<std::expected<HttpIdentity, HttpVerdict>> identify_http_caller(Shell& shell, std::string listener,
                                                                             HttpCaller caller);
runtime::Task<HttpVerdict> check_http_caller(Shell& shell, HttpCaller caller);

}  // namespace moldau::api
