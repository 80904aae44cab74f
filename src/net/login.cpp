#include "login.h"

#include <fmt/ranges.h>

#include <moldau/protocol/messages/sasl_authenticate.h>
#include <moldau/protocol/messages/sasl_handshake.h>
#include <moldau/runtime/workers.h>
#include <moldau/security/sasl.h>

namespace moldau::net {
namespace {

/// Apache Kafka has served it since 2.2, so no ApiVersions is needed.
constexpr std::int16_t sasl_version = 1;
constexpr int max_login_rounds = 10;

template <class Request>
runtime::Task<Result<Reply<typename Request::Response>>> ask_for_login(const Exchange& exchange,
                                                                       const Request& request) {
    protocol::Writer writer;
    request.encode(writer, sasl_version);
    MOLDAU_CO_TRY(answer, co_await exchange(Request::api_key, sasl_version, writer.take()));
    co_return decode_reply<typename Request::Response>(std::move(answer), sasl_version);
}

runtime::Task<Result<>> choose_mechanism(const Exchange& exchange, std::string_view name) {
    protocol::SaslHandshakeRequest request;
    request.mechanism = protocol::Text::borrow(name);
    MOLDAU_CO_TRY(reply, co_await ask_for_login(exchange, request));
    if (reply.message.error_code == protocol::ErrorCode::none) co_return Result<>{};
    if (reply.message.error_code == protocol::ErrorCode::illegal_sasl_state)
        co_return fail(Errc::invalid, "the listener has no SASL; use security.protocol=SSL or PLAINTEXT");
    std::vector<std::string_view> offered(reply.message.mechanisms.begin(), reply.message.mechanisms.end());
    co_return fail(Errc::invalid, fmt::format("the listener does not offer {}; set sasl.mechanism to one of: {}", name,
                                              fmt::join(offered, ", ")));
}

}  // namespace

runtime::Task<Result<runtime::Duration>> log_in(runtime::Shard& shard, Exchange exchange, Credentials credentials,
                                                std::string host) {
    const std::shared_ptr<security::ClientMechanism> mechanism = credentials.login;
    MOLDAU_CO_CHECK(co_await choose_mechanism(exchange, mechanism->name()));
    const std::shared_ptr<security::ClientExchange> login = mechanism->begin(host);
    std::string challenge;
    runtime::Duration lifetime{};
    for (int round = 0; round < max_login_rounds; ++round) {
        auto respond = [mechanism, login, challenge] { return login->respond(challenge); };
        const auto message = co_await runtime::run_on_worker(credentials.workers, shard, std::move(respond));
        if (!message) co_return fail(Errc::invalid, message.error().message);
        if (!*message) co_return lifetime;
        protocol::SaslAuthenticateRequest request;
        request.auth_bytes = protocol::Blob::borrow(bytes_of(**message));
        MOLDAU_CO_TRY(reply, co_await ask_for_login(exchange, request));
        if (reply.message.error_code != protocol::ErrorCode::none)
            co_return fail(Errc::invalid, fmt::format("the login by {} is rejected; check the user and the password or "
                                                      "token. The server's log has the cause",
                                                      mechanism->name()));
        challenge = text_of(reply.message.auth_bytes.view());
        lifetime = runtime::duration_of_ms(std::max<std::int64_t>(reply.message.session_lifetime_ms, 0));
    }
    co_return fail(Errc::invalid, "the login does not come to an end");
}

}  // namespace moldau::net
