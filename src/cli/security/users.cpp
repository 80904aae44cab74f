#include <moldau/cli/security_host.h>
#include <moldau/client/admin/users.h>
#include <moldau/posix/private_files.h>
#include <moldau/security/authority.h>
#include <moldau/security/stores.h>

#include "../output/flat_list.h"
#include "commands.h"

namespace moldau::cli {
namespace {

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

}  // namespace

CommandTask run_command(const Context& context, const UserList& /*asked*/) {
    CLI_CO_TRY(users, co_await fetch_users(context.session, std::nullopt));
    FlatList list({{"USER", "user"}, {"MECHANISM", "mechanism"}, {"ITERATIONS", "iterations", Align::right}});
    for (const auto& [name, credentials] : users) {
        for (const auto& [mechanism, iterations] : credentials) list.add({name, name_of(mechanism), iterations});
    }
    context.print(list.text(context.json()));
    co_return ExitCode::ok;
}

CommandTask run_command(const Context& context, const UserSet& asked) {
    CLI_CO_TRY(users, co_await fetch_users(context.session, asked.name));
    if (asked.must_be_new && users.contains(asked.name))
        co_return context.report(
            {FailureKind::exists,
             fmt::format("user '{}' exists; 'moldau user alter' changes the password", asked.name)});
    if (!asked.must_be_new && !users.contains(asked.name)) co_return context.report(no_such_user(asked.name));
    if (!asked.client_file.empty()) {
        if (context.world.disk.exists(asked.client_file).value_or(false) &&
            (asked.must_be_new || !is_file_of(asked.client_file, asked.name)))
            co_return context.report(
                {FailureKind::exists, fmt::format("{} exists; remove it, or name another file", asked.client_file)});
        // First, because a random password would be lost otherwise.
        if (const Result<> written = write_user_file(context, asked); !written)
            co_return context.report(failure_of(written.error()));
    }
    const Password password{asked.password, asked.mechanisms, asked.iterations};
    CLI_CO_CHECK(co_await set_password(context.session, asked.name, password, users[asked.name]));
    context.print(
        visible(fmt::format("{} user '{}'{}.\n", asked.must_be_new ? "Created" : "Changed the password of", asked.name,
                            asked.client_file.empty() ? "" : "; its settings are in " + asked.client_file)));
    co_return ExitCode::ok;
}

CommandTask run_command(const Context& context, const UserDelete& asked) {
    CLI_CO_CHECK(co_await delete_user(context.session, asked.name));
    context.print(visible(fmt::format(
        "Deleted user '{0}'. ACLs for this name stay; 'moldau acl revoke {0} --all' removes them.\n", asked.name)));
    co_return ExitCode::ok;
}

}  // namespace moldau::cli
