#include <algorithm>

#include <fmt/format.h>

#include <moldau/client/admin/users.h>
#include <moldau/protocol/messages/alter_user_scram_credentials.h>
#include <moldau/protocol/messages/describe_user_scram_credentials.h>
#include <moldau/security/crypto.h>

namespace moldau::client {

using security::ScramMechanism;

namespace {

/// A request may name a user only once, so each mechanism takes one. `password`: null removes the credential.
runtime::Task<Outcome<>> change_credential(Session& session, const std::string& name, ScramMechanism mechanism,
                                           const Password* password) {
    protocol::AlterUserScramCredentialsRequest request;
    if (password == nullptr) {
        request.deletions.push_back({name, static_cast<std::int8_t>(mechanism)});
    } else {
        const std::string salt = security::random_text();
        const std::string salted = salt_password(mechanism, password->text, salt, password->iterations);
        request.upsertions.push_back({name, static_cast<std::int8_t>(mechanism), password->iterations,
                                      protocol::Blob::borrow(bytes_of(salt)).owned(),
                                      protocol::Blob::borrow(bytes_of(salted)).owned()});
    }
    CLI_CO_TRY(answer, co_await session.call(request));
    co_return check_results(answer->results, fmt::format("user '{}'", name));
}

}  // namespace

runtime::Task<Outcome<Users>> fetch_users(Session& session, std::optional<std::string> only) {
    protocol::DescribeUserScramCredentialsRequest request;
    if (only) request.users.emplace().emplace_back().name = *only;
    CLI_CO_TRY(answer, co_await session.ask(request, "the users"));
    Users users;
    for (const auto& result : answer->results)
        for (const auto& info : result.credential_infos)
            users[result.user.str()][static_cast<ScramMechanism>(info.mechanism)] = info.iterations;
    co_return users;
}

runtime::Task<Outcome<>> set_password(Session& session, std::string name, Password password, UserCredentials present) {
    for (const ScramMechanism mechanism : security::scram_mechanisms) {
        if (!password.mechanisms.empty() && std::ranges::count(password.mechanisms, name_of(mechanism)) == 0) continue;
        CLI_CO_CHECK(co_await change_credential(session, name, mechanism, &password));
        present.erase(mechanism);
    }
    // The old password must not live on in the other mechanism. It goes last, because a user without any credential
    // counts as deleted and loses the delegation tokens.
    for (const auto& [mechanism, iterations] : present)
        CLI_CO_CHECK(co_await change_credential(session, name, mechanism, nullptr));
    co_return Outcome<>();
}

runtime::Task<Outcome<>> delete_password(Session& session, std::string name, ScramMechanism mechanism) {
    co_return co_await change_credential(session, name, mechanism, nullptr);
}

runtime::Task<Outcome<>> delete_user(Session& session, std::string name) {
    CLI_CO_TRY(users, co_await fetch_users(session, name));
    if (!users.contains(name)) co_return std::unexpected(no_such_user(name));
    for (const auto& [mechanism, iterations] : users.at(name))
        CLI_CO_CHECK(co_await change_credential(session, name, mechanism, nullptr));
    co_return Outcome<>();
}

Failure no_such_user(const std::string& name) {
    return {FailureKind::not_found,
            fmt::format("there is no user '{}'; 'moldau user list' shows the SCRAM users", name)};
}

}  // namespace moldau::client
