#include "rest_client.h"

#include <algorithm>

#include <fmt/format.h>

#include <moldau/base/json_reader.h>
#include <moldau/base/number.h>

namespace moldau::lake {
namespace {

constexpr std::chrono::seconds catalog_stall_timeout{30};
constexpr std::chrono::seconds catalog_call_timeout{120};
constexpr std::int64_t max_retry_after_s = 300;
/// Also for tokens that name no lifetime.
constexpr std::int64_t max_token_lifetime_s = 24 * 3600;

/// Knows the errors of Iceberg, of OAuth2 and of Amazon's gateways.
void summarize(RestReply& reply, std::initializer_list<std::string_view> secrets) {
    const boost::json::value* nested = find_member(reply.body, "error");
    const boost::json::value& error = nested != nullptr && nested->is_object() ? *nested : reply.body;
    const auto either = [&error](std::string_view one, std::string_view other) {
        return string_member(error, one).value_or(string_member(error, other).value_or(""));
    };
    reply.error_type = either("type", "error").substr(0, 100);
    const std::string type = objects::without_secrets(reply.error_type, secrets);
    const std::string message = objects::without_secrets(either("message", "error_description"), secrets);
    reply.summary = fmt::format("status {}{}{}{}{}", reply.status, type.empty() ? "" : ", ", type,
                                message.empty() ? "" : ": ", message);
}

}  // namespace

Result<RestReply> RestClient::send(const RestCall& call) {
    // A clock that was set back must not prolong the wait.
    if (const std::int64_t wait_ms = retry_at_.load() - connections_.host().wall_time();
        wait_ms > 0 && wait_ms <= max_retry_after_s * 1000)
        return fail(Errc::io, "it is busy, and has asked for a pause by Retry-After");
    Result<RestReply> reply = send_with_login(call);
    if (reply && reply->may_pass() && reply->retry_after_s > 0)
        retry_at_ = connections_.host().wall_time() + std::min(reply->retry_after_s, max_retry_after_s) * 1000;
    return reply;
}

Result<RestReply> RestClient::send_with_login(const RestCall& call) {
    if (!settings_.signing_name.empty()) return send_signed(call);
    if (settings_.credential.empty()) return send_with_token(call, settings_.token);
    const auto now = [this] { return connections_.host().wall_time(); };
    const auto obtain = [this] { return request_token(); };
    MOLDAU_TRY(token, tokens_.get(now, obtain));
    MOLDAU_TRY(reply, send_with_token(call, token));
    if (!reply.rejects_login()) return reply;
    MOLDAU_TRY(fresh_token, tokens_.get(now, obtain, token));
    return send_with_token(call, fresh_token);
}

std::string_view RestClient::login_remedy() const {
    if (!settings_.signing_name.empty())
        return "check the key, moldau.tables.catalog.rest.signing-name and .rest.signing-region";
    if (!settings_.credential.empty()) return "check moldau.tables.catalog.scope and .oauth2-server-uri";
    if (!settings_.token.empty()) return "correct or renew moldau.tables.catalog.token";
    return "set moldau.tables.catalog.token, .credential or .rest.signing-name";
}

Result<RestReply> RestClient::send_with_token(RestCall call, const std::string& token) {
    if (!token.empty()) call.headers["authorization"] = "Bearer " + token;
    return transmit(call, {token});
}

Result<RestReply> RestClient::send_signed(RestCall call) {
    MOLDAU_TRY(keys, connections_.own_credentials());
    MOLDAU_TRY(digests, objects::digests_of(objects::Content::of(bytes_of(call.body))));
    const std::string path = objects::encoded_key(call.url.path);
    call.headers["host"] = call.url.authority();
    objects::sign({call.body.empty() ? "GET" : "POST", path, call.query, digests.sha256_hex, settings_.signing_region,
                   connections_.host().wall_time(), settings_.signing_name},
                  keys, call.headers);
    return transmit(call, {keys.access_key_id, keys.secret_access_key, keys.session_token});
}

Result<RestReply> RestClient::transmit(const RestCall& call, std::initializer_list<std::string_view> secrets) const {
    const objects::Content body = objects::Content::of(bytes_of(call.body));
    const bool is_post = !call.body.empty();
    std::string text;
    bool is_too_large = false;
    objects::Request request{.method = is_post ? "POST" : "GET",
                             .url = fmt::format("{}{}{}{}", call.url.origin, call.url.path,
                                                call.query.empty() ? "" : "?", objects::encoded_query(call.query)),
                             .headers = call.headers,
                             .body = is_post ? &body : nullptr,
                             .receive =
                                 [&](const objects::Response& /*head*/, ByteView piece) {
                                     is_too_large = text.size() + piece.size() > max_catalog_response_bytes;
                                     if (!is_too_large) text += text_of(piece);
                                     return !is_too_large;
                                 },
                             .stall_timeout = catalog_stall_timeout,
                             .timeout = catalog_call_timeout,
                             // A repeated commit would look like a conflict.
                             .is_sent_once = is_post};
    request.headers.emplace("accept", "application/json");
    if (is_post) request.headers.emplace("content-type", "application/json");
    // Otherwise libcurl waits a second for servers that do not send "100 Continue".
    request.headers.emplace("expect", "");
    Result<objects::Response> response = connections_.exchange(std::move(request));
    if (!response) {
        Error& error = response.error();
        if (error.code == Errc::io || error.code == Errc::timed_out)
            error.message += fmt::format("; check the network and {}", call.url_setting);
        return std::unexpected(std::move(error));
    }
    if (is_too_large)
        return fail(Errc::unsupported, fmt::format("its response has more than {} MiB; expire snapshots of the table",
                                                   max_catalog_response_bytes >> 20));
    RestReply reply{.status = response->status,
                    .retry_after_s = parse_number<std::int64_t>(response->header("retry-after")).value_or(0)};
    Result<boost::json::value> parsed = parse_json(response->is_success() ? text : response->body);
    if (parsed && parsed->is_object()) reply.body = std::move(*parsed);
    summarize(reply, secrets);
    return reply;
}

Result<RestClient::Token> RestClient::request_token() const {
    // Only the settings name this server, because it gets the secret.
    const std::string server =
        settings_.oauth2_server_uri.empty() ? settings_.uri + "/v1/oauth/tokens" : settings_.oauth2_server_uri;
    const std::size_t colon = settings_.credential.find(':');
    const std::string secret = settings_.credential.substr(colon == std::string::npos ? 0 : colon + 1);
    objects::Query fields{{"grant_type", "client_credentials"}, {"client_secret", secret}};
    if (colon != std::string::npos) fields["client_id"] = settings_.credential.substr(0, colon);
    if (!settings_.scope.empty()) fields["scope"] = settings_.scope;
    const std::string form = objects::encoded_query(fields);
    RestCall call{.url = parse_http_url(server).value(),
                  .body = form,
                  .headers = {{"content-type", "application/x-www-form-urlencoded"}}};
    if (!settings_.oauth2_server_uri.empty()) call.url_setting = "moldau.tables.catalog.oauth2-server-uri";
    if (server.ends_with('/')) call.url.path += '/';
    const Timestamp asked_at = connections_.host().wall_time();
    Result<RestReply> reply = transmit(call, {secret});
    const auto failure = [&server](Errc code, std::string_view cause, std::string_view remedy) {
        return fail(code, fmt::format("no token from {} ({}); {}", server, cause, remedy));
    };
    if (!reply) return std::unexpected(std::move(reply).error().within("no token from " + server));
    if (reply->may_pass()) return failure(Errc::io, reply->summary, "try again later");
    if (reply->status == 400 || reply->status == 401 || reply->status == 403)
        return failure(Errc::denied, reply->summary, "correct moldau.tables.catalog.credential or .scope");
    const std::string_view text = string_member(reply->body, "access_token").value_or("");
    if (!reply->is_success() || text.empty() || !is_printable(text))
        return failure(Errc::invalid, reply->summary,
                       "set moldau.tables.catalog.oauth2-server-uri to the token endpoint");
    const std::int64_t lifetime_s = std::clamp<std::int64_t>(
        integer_member(reply->body, "expires_in").value_or(max_token_lifetime_s), 0, max_token_lifetime_s);
    return Token{std::string(text), asked_at + lifetime_s * 500, asked_at + lifetime_s * 1000};
}

}  // namespace moldau::lake
