#pragma once
// The way to the schema registry: its URLs, the login and TLS, over libcurl.

#include <moldau/client/registry_client.h>

#include "security/commands.h"

namespace moldau::cli {

/// Sends no request yet. ExitCode::usage if a URL or a store is invalid.
Outcome<RegistryClient> connect_to_registry(const ConnectOptions& connect, const ClientSecurity* security);

/// Fails if the user has not named the registry, and it belongs to another cluster than the session's.
runtime::Task<Outcome<>> check_registry_of_cluster(const Context& context);

}  // namespace moldau::cli
