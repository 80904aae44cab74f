#pragma once
// The way to the schema registry: its URLs, the login and TLS, over libcurl.

#include <moldau/client/registry_client.h>

#include "security/commands.h"

namespace moldau::cli {

/// Sends no request yet. ExitCode::usage if a URL or a store is invalid.
Outcome<RegistryClient> connect_to_registry(const ConnectOptions& connect, const ClientSecurity* security);

}  // namespace moldau::cli
