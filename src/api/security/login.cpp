#include "login.h"

#include <fmt/ranges.h>

#include <moldau/base/base64.h>
#include <moldau/metadata/security_records.h>
#include <moldau/metrics/shard_metrics.h>
#include <moldau/protocol/messages/api_versions.h>
#include <moldau/protocol/messages/sasl_authenticate.h>
#include <moldau/protocol/messages/sasl_handshake.h>

namespace moldau::api {
namespace {

using protocol::ErrorCode;
using protocol::SaslAuthenticateRequest;
using protocol::SaslHandshakeRequest;

/// An exchange knows the users as they were at its handshake.
constexpr runtime::Duration max_repeated_login_time = std::chrono::seconds(60);

struct LoginState final : net::PeerState {
    explicit LoginState(const security::ListenerSecurity& of_listener) : listener(of_listener) {}

    const security::ListenerSecurity& listener;
    std::string mechanism;
    std::shared_ptr<security::ServerExchange> exchange;  ///< from the handshake to the end of the login
    runtime::TimePoint exchange_end{};
    bool has_logged_in = false;
    runtime::TimePoint session_end = runtime::never;
    std::string token_id;            ///< of the delegation token with which it has logged in, if any
    std::optional<Offset> valid_at;  ///< the metadata that was last found to have its user or token
    std::int64_t generation = 0;     ///< scram_generation() of its user at the login
};

LoginState& login_of(const net::Request& request) {
    return static_cast<LoginState&>(*request.peer->login);
}

net::Response then_close(net::Response response, std::string reason) {
    response.close = true;
    response.close_reason = std::move(reason);
    return response;
}

template <class Message>
std::optional<Message> decode_login_request(net::Request& request) {
    if (request.api_version < 0 || request.api_version > Message::max_version) return std::nullopt;
    protocol::Reader reader(request.body());
    Message message = Message::decode(reader, request.api_version);
    return reader.ok() ? std::optional(std::move(message)) : std::nullopt;
}

net::Response shake_hands(Shell& shell, net::Request& request) {
    LoginState& login = login_of(request);
    const auto message = decode_login_request<SaslHandshakeRequest>(request);
    if (!message) return closing("its SaslHandshake cannot be read");
    protocol::SaslHandshakeResponse response;
    std::vector<std::string_view> names;
    for (const auto& [name, mechanism] : login.listener.mechanisms)
        names.push_back(response.mechanisms.emplace_back(protocol::Text::borrow(name)));
    const auto found = login.listener.mechanisms.find(message->mechanism.view());
    if (found == login.listener.mechanisms.end()) {
        response.error_code = ErrorCode::unsupported_sasl_mechanism;
        const Error error{Errc::invalid,
                          fmt::format("it asks for the mechanism '{:.40}', but sasl.enabled.mechanisms has {}",
                                      message->mechanism.view(), fmt::join(names, ", "))};
        report_login(shell, *request.peer, "", "", &error);
        return then_close(encode_response(request, response), error.message);
    }
    if (login.exchange || (login.has_logged_in && (found->first != login.mechanism || request.api_version == 0))) {
        response.error_code = ErrorCode::illegal_sasl_state;
        return then_close(encode_response(request, response),
                          "its SaslHandshake interrupts a login, or changes the mechanism");
    }
    login.mechanism = found->first;
    login.exchange = found->second->begin(scram_lookup(shell));
    login.exchange_end = shell.shard.now() + max_repeated_login_time;
    if (request.api_version == 0) request.peer->framing = net::Framing::login_tokens;
    return encode_response(request, response);
}

/// Returns the session's lifetime; 0 if it has no end.
std::int64_t begin_session(Shell& shell, net::Peer& peer, LoginState& login, const security::Identity& identity) {
    std::int64_t lifetime_ms = std::max<std::int64_t>(login.listener.max_session_ms.at(login.mechanism), 0);
    if (identity.expires_at) {
        const std::int64_t left_ms = std::max<std::int64_t>(*identity.expires_at - shell.shard.clock().wall_time(), 1);
        lifetime_ms = lifetime_ms == 0 ? left_ms : std::min(lifetime_ms, left_ms);
    }
    login.session_end =
        lifetime_ms == 0 ? runtime::never : runtime::after(shell.shard.now(), runtime::duration_of_ms(lifetime_ms));
    login.has_logged_in = true;
    login.token_id = identity.is_token ? login.exchange->user() : "";
    login.valid_at.reset();
    login.generation = scram_generation(*shell.node.login_image(shell.shard), identity.principal).value_or(0);
    login.exchange.reset();
    // Without the links between its nodes, a cluster could not create their user again.
    peer.has_revocable_login = security::parse_scram_mechanism(login.mechanism) &&
                               (identity.is_token || identity.principal != login.listener.own_principal);
    peer.principal = identity.principal;
    peer.groups = identity.groups;
    peer.has_token_login = identity.is_token;
    peer.framing = net::Framing::requests;
    report_login(shell, peer, login.mechanism, "", nullptr);
    return lifetime_ms;
}

net::Response bare_token(std::string_view token) {
    protocol::Writer writer;
    const auto frame = writer.begin_frame();
    writer.bytes(bytes_of(token));
    writer.end_frame(frame);
    net::Response response;
    response.pieces.emplace_back(writer.take());
    return response;
}

runtime::Task<net::Response> authenticate(Shell& shell, net::Request& request) {
    net::Peer& peer = *request.peer;
    LoginState& login = login_of(request);
    const bool is_bare = peer.framing == net::Framing::login_tokens;
    std::string message(text_of(request.frame.view()));
    if (!is_bare) {
        const auto decoded = decode_login_request<SaslAuthenticateRequest>(request);
        if (!decoded) co_return closing("its SaslAuthenticate cannot be read");
        if (!login.exchange) {
            net::Response refusal = refuse(request, {ErrorCode::illegal_sasl_state, "SaslHandshake must come first."});
            co_return login.has_logged_in ? std::move(refusal)
                                          : then_close(std::move(refusal), "it sent no SaslHandshake");
        }
        message = text_of(decoded->auth_bytes.view());
    }
    runtime::Workers* workers = login.exchange->may_block(message) ? shell.security->workers : nullptr;
    auto evaluate = [exchange = login.exchange, message = std::move(message)] { return exchange->evaluate(message); };
    Result<security::ServerStep> step = co_await runtime::run_on_worker(workers, shell.shard, std::move(evaluate));
    if (step && step->identity && login.has_logged_in && step->identity->principal != peer.principal)
        step = fail(Errc::invalid, fmt::format("the connection belongs to {}", peer.principal));
    if (login.has_logged_in && shell.shard.now() > login.exchange_end)
        step = fail(Errc::invalid, "its handshake was too long ago");

    protocol::SaslAuthenticateResponse response;
    response.error_message.reset();
    if (step) {
        if (step->identity) response.session_lifetime_ms = begin_session(shell, peer, login, *step->identity);
        response.auth_bytes = protocol::Blob::borrow(bytes_of(step->challenge));
        // Bare GSSAPI ends with the client's token.
        if (is_bare && step->identity && login.mechanism == "GSSAPI") co_return net::Response();
        co_return is_bare ? bare_token(step->challenge) : encode_response(request, response);
    }
    const std::string user = login.exchange->user();
    report_login(shell, peer, login.mechanism, user, &step.error());
    request.frame = {};
    request.budget.release();
    const runtime::Duration delay = runtime::duration_of_ms(shell.security->settings.failure_delay_ms);
    co_await runtime::sleep_until(shell.shard, runtime::after(shell.shard.now(), delay));
    response.error_code = ErrorCode::sasl_authentication_failed;
    response.error_message =
        fmt::format("Authentication failed: invalid credentials with SASL mechanism {}", login.mechanism);
    co_return then_close(
        is_bare ? net::Response() : encode_response(request, response),
        fmt::format("the login {}by {} has failed: {}", user.empty() ? "" : fmt::format("of '{}' ", user),
                    login.mechanism, step.error().message));
}

runtime::Task<void> run_authenticate(Shell& shell, net::Request request, runtime::Handler<net::Response> done) {
    net::Response response = co_await authenticate(shell, request);
    std::move(done)(std::move(response));
}

}  // namespace

void report_login(Shell& shell, const net::Peer& peer, std::string_view mechanism, std::string_view claimed_user,
                  const Error* failure) {
    if (mechanism != "TLS")
        (failure != nullptr ? shell.shard.metrics().login_failures : shell.shard.metrics().logins).add();
    const std::string principal = claimed_user.empty() ? "" : fmt::format("User:{}", claimed_user);
    shell.security->audit.record(shell.shard, peer,
                                 {.type = "login",
                                  .result = failure != nullptr ? "failed" : "succeeded",
                                  .principal = principal,
                                  .mechanism = mechanism,
                                  .reason = failure != nullptr ? std::string_view(failure->message) : ""});
}

Result<> identify_peer(Shell& shell, net::Peer& peer, const Result<std::optional<std::string>>& subject) {
    const security::ListenerSecurity* listener = shell.security->settings.find(peer.listener);
    if (!subject) {
        report_login(shell, peer, "TLS", "", &subject.error());
        return std::unexpected(Error(subject.error()).within("TLS"));
    }
    if (listener == nullptr) return {};
    if (has_sasl(listener->protocol)) {
        peer.login = std::make_unique<LoginState>(*listener);
        peer.framing = net::Framing::login_requests;
    } else if (*subject) {
        const Result<std::string> name = security::map_certificate_name(listener->certificate_rules, **subject);
        if (name) peer.principal = "User:" + *name;
        report_login(shell, peer, "TLS", "", name ? nullptr : &name.error());
        if (!name) return std::unexpected(name.error());
    }
    return {};
}

bool passes_login(Shell& shell, const net::Request& request) {
    const LoginState& login = login_of(request);
    if (login.exchange || request.api_key == SaslHandshakeRequest::api_key ||
        request.api_key == SaslAuthenticateRequest::api_key)
        return false;
    if (!login.has_logged_in) return request.api_key == protocol::ApiVersionsRequest::api_key;
    return login.session_end == runtime::never || shell.shard.now() < login.session_end;
}

void serve_login(Shell& shell, net::Request request, runtime::Handler<net::Response> done) {
    if (request.api_key == SaslHandshakeRequest::api_key) return std::move(done)(shake_hands(shell, request));
    if (request.api_key == SaslAuthenticateRequest::api_key)
        return runtime::spawn(shell.shard, run_authenticate(shell, std::move(request), std::move(done)));
    const LoginState& login = login_of(request);
    if (login.has_logged_in && !login.exchange)
        return std::move(done)(closing(fmt::format(
            "the session of {} has expired, and the client has not logged in again", request.peer->principal)));
    std::move(done)(closing(fmt::format("it sent {} without a login; the client needs security.protocol={}",
                                        protocol::find_api(request.api_key)->name, name_of(login.listener.protocol))));
}

std::optional<std::int64_t> scram_generation(const metadata::Image& image, std::string_view principal) {
    const std::string user(principal.substr(principal.find(':') + 1));
    const auto has_credential = [&](security::ScramMechanism mechanism) {
        return metadata::find_scram_credential(image, user, static_cast<std::int8_t>(mechanism)).has_value();
    };
    if (std::ranges::none_of(security::scram_mechanisms, has_credential)) return std::nullopt;
    const std::int64_t* deletions = image.user_deletions.find(user);
    return deletions == nullptr ? 0 : *deletions;
}

std::string find_revocation(const Shell& shell, net::Peer& peer) {
    auto& login = static_cast<LoginState&>(*peer.login);
    const Offset offset = shell.node.view(shell.shard).image->provenance.last_offset;
    if (login.valid_at == offset) return {};
    const auto image = shell.node.login_image(shell.shard);
    if (peer.has_token_login) {
        const auto token = metadata::find_token(*image, login.token_id);
        if (!token || token->expiration_timestamp <= shell.shard.clock().wall_time())
            return fmt::format("the delegation token of {} has expired", peer.principal);
    } else {
        const std::optional<std::int64_t> generation = scram_generation(*image, peer.principal);
        if (!generation || *generation > login.generation) return fmt::format("{} has been deleted", peer.principal);
        login.generation = *generation;  // a snapshot begins again at 0
    }
    login.valid_at = offset;
    return {};
}

security::ScramLookup scram_lookup(const Shell& shell) {
    using security::ScramAccount;
    return [image = shell.node.login_image(shell.shard), &secret = shell.security->settings.token_secret,
            now = shell.shard.clock().wall_time()](security::ScramMechanism mechanism, const std::string& name,
                                                   bool is_token) -> std::optional<ScramAccount> {
        if (!is_token) {
            const auto record = metadata::find_scram_credential(*image, name, static_cast<std::int8_t>(mechanism));
            if (!record) return std::nullopt;
            return ScramAccount{security::to_credential(*record), {"User:" + name}};
        }
        const auto token = metadata::find_token(*image, name);
        if (!token || secret.empty() || token->expiration_timestamp <= now) return std::nullopt;
        constexpr std::int32_t iterations = security::min_scram_iterations;
        const std::string password = base64(bytes_of(security::token_hmac(secret, name)));
        return ScramAccount{
            make_credential(mechanism, salt_password(mechanism, password, name, iterations), name, iterations),
            {.principal = token->owner.str(), .is_token = true, .expires_at = token->expiration_timestamp}};
    };
}

}  // namespace moldau::api
