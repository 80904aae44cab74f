// `security check`: connects once for each layer, so that a failure names its layer.

#include <ranges>

#include <moldau/base/utc.h>
#include <moldau/net/client.h>
#include <moldau/protocol/messages/api_versions.h>
#include <moldau/protocol/messages/sasl_handshake.h>
#include <moldau/runtime/endpoint_text.h>

#include "commands.h"

namespace moldau::cli {
namespace {

runtime::Task<Result<std::unique_ptr<net::Client>>> connect_with(const Context& context,
                                                                 const runtime::Endpoint& endpoint,
                                                                 net::Credentials credentials) {
    return net::Client::connect(context.world.transport, context.world.shard, endpoint,
                                {.credentials = std::move(credentials)}, context.session.deadline());
}

/// Returns the mechanisms that the listener offers; none if it has no SASL.
runtime::Task<Result<std::vector<std::string>>> offered_mechanisms(const Context& context, net::Client& client) {
    const protocol::SaslHandshakeRequest request;
    MOLDAU_CO_TRY(reply, co_await client.call(request, 1, context.session.deadline()));
    co_return reply.message.mechanisms | std::views::transform(&protocol::Text::str) | std::ranges::to<std::vector>();
}

runtime::Task<Outcome<>> check_endpoint(const Context& context, const ClientSecurity& own,
                                        const runtime::Endpoint& endpoint) {
    const auto passed = [&](std::string_view step, std::string_view detail) {
        context.print(visible(fmt::format("  {:<6} ok: {}\n", step, detail)));
    };
    context.print(visible(fmt::format("{}, by {}\n", to_text(endpoint), name_of(own.settings.protocol))));
    auto client = co_await connect_with(context, endpoint, net::Credentials());
    if (!client) co_return failed(FailureKind::unreachable, client.error().message);
    passed("TCP", to_text((*client)->peer()));
    if (own.tls) {
        net::Credentials only_tls{.tls = own.tls};
        client = co_await connect_with(context, endpoint, std::move(only_tls));
        if (!client) co_return failed(FailureKind::denied, client.error().message);
    }
    // With TLS 1.3, a client learns only by a request whether its certificate was accepted.
    const protocol::ApiVersionsRequest versions;
    if (const auto reply = co_await (*client)->call(versions, 0, context.session.deadline()); !reply)
        co_return failed(FailureKind::denied,
                         reply.error().message +
                             (own.tls ? "" : "; if the listener has TLS, use security.protocol=SSL or SASL_SSL"));
    if (own.tls) {
        passed("TLS", fmt::format("the server is {}", (*client)->peer_subject().value_or("")));
        if (const auto certificate = own.tls->certificate())
            passed("TLS", fmt::format("this client is User:{} before ssl.principal.mapping.rules apply; its "
                                      "certificate is valid until {}",
                                      certificate->subject, utc(certificate->expires_at)));
    }
    if (own.settings.login) {
        client = co_await connect_with(context, endpoint, own.credentials());
        if (!client) co_return failed(FailureKind::denied, client.error().message);
        passed("login",
               fmt::format("{}by {}", own.settings.user.empty() ? "" : fmt::format("User:{}, ", own.settings.user),
                           own.settings.login->name()));
        co_return Outcome<>();
    }
    const auto offered = co_await offered_mechanisms(context, **client);
    if (!offered) co_return std::unexpected(failure_of(offered.error()));
    if (!offered->empty())
        co_return failed(
            FailureKind::denied,
            fmt::format("the listener needs a login: security.protocol=SASL_{}, and sasl.mechanism one of {}",
                        own.tls ? "SSL" : "PLAINTEXT", fmt::join(*offered, ", ")));
    passed("login", "the listener needs none");
    co_return Outcome<>();
}

}  // namespace

CommandTask run_command(const Context& context, const SecurityCheck& /*asked*/) {
    const ClientSecurity own = context.security != nullptr ? *context.security : ClientSecurity();
    ExitCode code = ExitCode::ok;
    for (const runtime::Endpoint& endpoint : context.session.bootstrap())
        if (const Outcome<> checked = co_await check_endpoint(context, own, endpoint); !checked)
            code = first_failure(code, context.report(checked.error()));
    co_return code;
}

}  // namespace moldau::cli
