#include <moldau/base/json.h>
#include <moldau/cli/security_host.h>
#include <moldau/posix/private_files.h>
#include <moldau/protocol/messages/alter_user_scram_credentials.h>
#include <moldau/protocol/messages/describe_user_scram_credentials.h>
#include <moldau/security/authority.h>
#include <moldau/security/crypto.h>
#include <moldau/security/stores.h>

#include "../output/table.h"
#include "commands.h"

namespace moldau::cli {
namespace {

using security::ScramMechanism;
/// Iterations by mechanism, by user.
using Users = std::map<std::string, std::map<ScramMechanism, std::int32_t>>;

runtime::Task<Outcome<Users>> fetch_users(Session& session, std::optional<std::string> only) {
    protocol::DescribeUserScramCredentialsRequest request;
    if (only) request.users.emplace().emplace_back().name = *only;
    CLI_CO_TRY(answer, co_await session.call(request));
    if (answer->error_code != protocol::ErrorCode::none)
        co_return std::unexpected(failure_of(answer->error_code, "the users", answer->error_message));
    Users users;
    for (const auto& result : answer->results)
        for (const auto& info : result.credential_infos)
            users[result.user.str()][static_cast<ScramMechanism>(info.mechanism)] = info.iterations;
    co_return users;
}

/// A request may name a user only once, so each mechanism takes one. `user`: null removes the credential.
runtime::Task<Outcome<>> change_credential(Session& session, const std::string& name, ScramMechanism mechanism,
                                           const UserSet* user) {
    protocol::AlterUserScramCredentialsRequest request;
    if (user == nullptr) {
        request.deletions.push_back({name, static_cast<std::int8_t>(mechanism)});
    } else {
        const std::string salt = security::random_text();
        const std::string salted = salt_password(mechanism, user->password, salt, user->iterations);
        request.upsertions.push_back({name, static_cast<std::int8_t>(mechanism), user->iterations,
                                      protocol::Blob::borrow(bytes_of(salt)).owned(),
                                      protocol::Blob::borrow(bytes_of(salted)).owned()});
    }
    CLI_CO_TRY(answer, co_await session.call(request));
    for (const auto& result : answer->results)
        if (result.error_code != protocol::ErrorCode::none)
            co_return std::unexpected(
                failure_of(result.error_code, fmt::format("user '{}'", name), result.error_message));
    co_return Outcome<>();
}

Result<> write_user_file(const Context& context, const UserSet& asked) {
    const security::ClientSettings settings =
        context.security != nullptr ? context.security->settings : security::ClientSettings();
    std::string trusted;
    if (settings.tls && settings.tls->trust_store.is_set()) {
        MOLDAU_TRY(content, settings.tls->trust_store.read(make_security_host()));
        MOLDAU_TRY(store, security::read_trust_store(content, settings.tls->trust_store.password));
        trusted = security::to_pem(store);
    }
    const auto protocol =
        settings.tls ? metadata::SecurityProtocol::sasl_ssl : metadata::SecurityProtocol::sasl_plaintext;
    const std::string text =
        client_file(context.session.bootstrap(), protocol, trusted,
                    asked.mechanisms.empty() ? "SCRAM-SHA-512" : asked.mechanisms.front(), asked.name, asked.password);
    return posix::write_private(context.world.disk, asked.client_file, bytes_of(text));
}

bool is_file_of(const std::string& path, const std::string& user) {
    const security::Host host = make_security_host();
    const Result<std::string> content = host.read_file(path);
    const auto settings = security::read_client_settings(content.value_or(""), host);
    return settings && settings->user == user;
}

Failure no_such_user(const std::string& name) {
    return {ExitCode::not_found, fmt::format("there is no user '{}'; 'moldau user list' shows those of SCRAM", name)};
}

}  // namespace

CommandTask run_command(const Context& context, const UserList& /*asked*/) {
    const auto users = co_await fetch_users(context.session, std::nullopt);
    if (!users) co_return context.report(users.error());
    Table table({{"USER"}, {"MECHANISM"}, {"ITERATIONS", Align::right}});
    Json json;
    json.begin_array();
    for (const auto& [name, credentials] : *users) {
        for (const auto& [mechanism, iterations] : credentials) {
            table.add({name, std::string(name_of(mechanism)), std::to_string(iterations)});
            json.begin_object()
                .field("user", name)
                .field("mechanism", name_of(mechanism))
                .field("iterations", iterations)
                .end_object();
        }
    }
    context.print(context.json() ? json.end_array().take() + "\n" : table.text());
    co_return ExitCode::ok;
}

CommandTask run_command(const Context& context, const UserSet& asked) {
    auto users = co_await fetch_users(context.session, asked.name);
    if (!users) co_return context.report(users.error());
    if (asked.must_be_new && users->contains(asked.name))
        co_return context.report(
            {ExitCode::exists, fmt::format("user '{}' exists; 'moldau user alter' changes the password", asked.name)});
    if (!asked.must_be_new && !users->contains(asked.name)) co_return context.report(no_such_user(asked.name));
    if (!asked.client_file.empty()) {
        if (context.world.disk.exists(asked.client_file).value_or(false) &&
            (asked.must_be_new || !is_file_of(asked.client_file, asked.name)))
            co_return context.report(
                {ExitCode::exists, fmt::format("{} exists; remove it, or name another file", asked.client_file)});
        // First, because a random password would be lost otherwise.
        if (const Result<> written = write_user_file(context, asked); !written)
            co_return context.report(failure_of(written.error()));
    }
    for (const ScramMechanism mechanism : security::scram_mechanisms) {
        const bool is_wanted = asked.mechanisms.empty() || std::ranges::count(asked.mechanisms, name_of(mechanism)) > 0;
        // The old password must not live on in the other mechanism.
        if (!is_wanted && !(*users)[asked.name].contains(mechanism)) continue;
        const Outcome<> changed =
            co_await change_credential(context.session, asked.name, mechanism, is_wanted ? &asked : nullptr);
        if (!changed) co_return context.report(changed.error());
    }
    context.print(
        visible(fmt::format("{} user '{}'{}.\n", asked.must_be_new ? "Created" : "Changed the password of", asked.name,
                            asked.client_file.empty() ? "" : "; its settings are in " + asked.client_file)));
    co_return ExitCode::ok;
}

CommandTask run_command(const Context& context, const UserDelete& asked) {
    auto users = co_await fetch_users(context.session, asked.name);
    if (!users) co_return context.report(users.error());
    if (!users->contains(asked.name)) co_return context.report(no_such_user(asked.name));
    for (const auto& [mechanism, iterations] : users->at(asked.name))
        if (const Outcome<> removed = co_await change_credential(context.session, asked.name, mechanism, nullptr);
            !removed)
            co_return context.report(removed.error());
    context.print(visible(
        fmt::format("Deleted user '{}'. ACLs for this name stay; 'moldau acl list' shows them.\n", asked.name)));
    co_return ExitCode::ok;
}

}  // namespace moldau::cli
