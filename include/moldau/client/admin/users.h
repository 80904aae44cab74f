#pragma once
// Lists, changes and deletes the users of SCRAM. On the session's shard.

#include <map>
#include <optional>
#include <string>
#include <vector>

#include <moldau/client/session.h>
#include <moldau/security/scram.h>

namespace moldau::client {

/// Iterations by mechanism.
using UserCredentials = std::map<security::ScramMechanism, std::int32_t>;
using Users = std::map<std::string, UserCredentials>;

struct Password {
    std::string text;
    std::vector<std::string> mechanisms{};  ///< empty: both
    std::int32_t iterations = security::min_scram_iterations;
};

runtime::Task<Outcome<Users>> fetch_users(Session& session, std::optional<std::string> only);

/// Creates the user if need be. Removes those of the `present` credentials that the password does not replace.
runtime::Task<Outcome<>> set_password(Session& session, std::string name, Password password, UserCredentials present);

runtime::Task<Outcome<>> delete_password(Session& session, std::string name, security::ScramMechanism mechanism);

runtime::Task<Outcome<>> delete_user(Session& session, std::string name);

Failure no_such_user(const std::string& name);

}  // namespace moldau::client
