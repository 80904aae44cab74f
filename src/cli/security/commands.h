#pragma once
// The commands user, token, acl, quota and security.

#include <moldau/net/credentials.h>
#include <moldau/security/client_settings.h>
#include <moldau/tls/context.h>

#include "../commands.h"

namespace moldau::cli {

/// The file of --command-config, loaded.
struct ClientSecurity {
    security::ClientSettings settings{};
    std::shared_ptr<tls::Context> tls{};

    net::Credentials credentials() const { return {.tls = tls, .login = settings.login}; }
};

/// Also takes the file's bootstrap.servers into `connect`, unless the user has named some.
Outcome<ClientSecurity> load_client_security(ConnectOptions& connect);

/// Sets `asked.password` from a file, the environment or the terminal.
Outcome<> find_password(Environment& environment, UserSet& asked);
/// Returns the first line of a file.
Outcome<std::string> read_password_file(const std::string& path);
/// Returns the framed record for an argument of --add-scram.
Outcome<Bytes> scram_record_of(Environment& environment, std::string_view argument);

/// Returns a line of a properties file, which is ASCII whatever the value is.
std::string property_line(std::string_view key, std::string_view value);
/// Returns the file of a Java client, or of this program, that logs in with a password. `trusted_pem` may be empty.
std::string client_file(const std::vector<runtime::Endpoint>& bootstrap, metadata::SecurityProtocol protocol,
                        std::string_view trusted_pem, std::string_view mechanism, std::string_view user,
                        std::string_view password);

/// Returns the principals in super.users; none if the broker hides them.
runtime::Task<std::vector<std::string>> fetch_super_users(Session& session);

/// Changes only the quotas that `change` names.
runtime::Task<Outcome<>> change_quotas(Session& session, QuotaChange change);

ExitCode run_command(Environment& environment, const SecurityInit& asked);
ExitCode run_command(Environment& environment, const SecurityRenew& asked);

}  // namespace moldau::cli
