#include <algorithm>
#include <ctime>

#include <fmt/format.h>

#include <moldau/base/json_reader.h>
#include <moldau/base/log.h>
#include <moldau/base/percent_encoding.h>
#include <moldau/base/text_encoding.h>
#include <moldau/config/config_def.h>
#include <moldau/objects/credentials.h>

#include "s3_errors.h"
#include "xml.h"

namespace moldau::objects {
namespace {

constexpr std::int64_t renewal_retry_ms = 5'000;
constexpr std::int64_t file_reload_ms = 5'000;
/// Services fail for a moment all the time.
constexpr std::int64_t max_renewal_delay_ms = 60'000;
constexpr std::int64_t warning_interval_ms = 60'000;
constexpr std::chrono::seconds token_service_timeout{10};
constexpr std::chrono::seconds local_service_timeout{5};
constexpr std::string_view ecs_agent = "http://169.254.170.2";

/// `field` returns the text of a field of the response.
Result<Credentials> temporary_credentials(const auto& field, std::string_view token_name) {
    std::tm time{};
    Credentials credentials{field("AccessKeyId"), field("SecretAccessKey"), field(token_name)};
    if (credentials.access_key_id.empty() || credentials.secret_access_key.empty() ||
        ::strptime(field("Expiration").c_str(), "%Y-%m-%dT%H:%M:%S", &time) == nullptr)
        return fail(Errc::io, "the response holds no credentials");
    credentials.expires_at = Timestamp(std::int64_t{::timegm(&time)} * 1000);
    return credentials;
}

Result<Credentials> credentials_in_json(const std::string& body) {
    const boost::json::value object = parse_json(body).value_or(nullptr);
    return temporary_credentials(
        [&object](std::string_view name) { return std::string(string_member(object, name).value_or("")); }, "Token");
}

Result<Credentials> from_origin(std::string origin, Result<Credentials> found) {
    if (found && !is_printable(found->access_key_id + found->session_token))
        found = fail(Errc::invalid, "the key id or the token has a character that none can have");
    // A missing token file must not look like a missing object.
    if (!found)
        return fail(found.error().code == Errc::not_found ? Errc::invalid : found.error().code,
                    fmt::format("no credentials from {}: {}", origin, found.error().message));
    found->origin = std::move(origin);
    return found;
}

}  // namespace

CredentialChain::State CredentialChain::snapshot() const {
    return state_.with([](const State& state) { return state; });
}

Result<Credentials> CredentialChain::current() {
    const State state = snapshot();
    if (state.credentials && host_.wall_time() < state.credentials->expires_at.value_or(never))
        return *state.credentials;
    return renew(state.attempts);
}

void CredentialChain::renew_if_due() {
    const State state = snapshot();
    if (host_.wall_time() < state.renew_at) return;
    static_cast<void>(renew(state.attempts));
    // Only here, because the callers of current() report their failures themselves.
    const Timestamp now = host_.wall_time();
    state_.with([&](State& renewed) {
        if (!renewed.failure) {
            if (std::exchange(renewed.warned_at, std::nullopt)) log::info("the credentials for S3 are renewed");
        } else if (renewed.failure->code != Errc::closed &&
                   (!renewed.warned_at || now - *renewed.warned_at >= warning_interval_ms)) {
            renewed.warned_at = now;
            log::warn("{}", describe_failure(renewed));
        }
    });
}

Result<Credentials> CredentialChain::renew(std::uint64_t seen_attempts) {
    const std::lock_guard lock(renewal_mutex_);
    if (const State state = snapshot(); state.attempts > seen_attempts) {
        if (state.failure) return std::unexpected(*state.failure);
        if (state.credentials) return *state.credentials;
    }
    Result<Credentials> fresh = obtain();
    state_.with([&](State& state) {
        ++state.attempts;
        if (fresh) {
            on_renewed(state, *fresh);
        } else {
            on_failed(state, fresh.error());
        }
    });
    return fresh;
}

void CredentialChain::on_renewed(State& state, const Credentials& fresh) const {
    const Timestamp now = host_.wall_time();
    state.credentials = fresh;
    state.failure.reset();
    state.renew_at = state.overdue_at = never;
    if (fresh.expires_at) {
        // By a wrong clock they may have expired already.
        const std::int64_t half_ms = *fresh.expires_at > now ? (*fresh.expires_at - now) / 2 : renewal_retry_ms;
        state.renew_at = now + half_ms;
        state.overdue_at = state.renew_at + std::min(half_ms / 2, max_renewal_delay_ms);
    } else if (!settings_.credentials_file.empty()) {
        state.renew_at = now + file_reload_ms;
        state.overdue_at = state.renew_at + max_renewal_delay_ms;
    }
}

void CredentialChain::on_failed(State& state, const Error& error) const {
    const Timestamp now = host_.wall_time();
    state.failure = error;
    state.renew_at = now + renewal_retry_ms;
    state.overdue_at = std::min(state.overdue_at, now + max_renewal_delay_ms);
}

void CredentialChain::expire(const Credentials& rejected) {
    state_.with([&rejected](State& state) {
        if (state.credentials && state.credentials->session_token == rejected.session_token) state.credentials.reset();
    });
}

std::string CredentialChain::problem() const {
    const State state = snapshot();
    return host_.wall_time() < state.overdue_at ? "" : describe_failure(state);
}

std::string CredentialChain::describe_failure(const State& state) const {
    std::string cause = state.failure ? state.failure->message : "their source does not respond";
    if (!state.credentials) return cause;
    std::string expiry;
    if (state.credentials->expires_at) {
        const std::int64_t left_ms = *state.credentials->expires_at - host_.wall_time();
        expiry = left_ms > 0 ? fmt::format(", and expire in {} s", left_ms / 1000) : ", and have expired";
    }
    return fmt::format("the credentials for S3 cannot be renewed{}: {}", expiry, cause);
}

std::string CredentialChain::variable(const std::string& name, const std::string& otherwise) const {
    const std::string value(trimmed(host_.variable(name).value_or("")));
    return value.empty() ? otherwise : value;
}

Result<Credentials> CredentialChain::obtain() const {
    if (!settings_.access_key_id.empty())
        return from_origin(std::string(settings_.names.access_key_id),
                           Credentials{settings_.access_key_id, settings_.secret_access_key, settings_.session_token});
    if (!settings_.credentials_file.empty())
        return from_origin("storage.aws.credentials.file", read_credentials_file());
    if (const std::string id = variable("AWS_ACCESS_KEY_ID"); !id.empty()) {
        const std::string secret = variable("AWS_SECRET_ACCESS_KEY");
        if (secret.empty()) return fail(Errc::invalid, "AWS_ACCESS_KEY_ID is set; set AWS_SECRET_ACCESS_KEY too");
        return from_origin("AWS_ACCESS_KEY_ID", Credentials{id, secret, variable("AWS_SESSION_TOKEN")});
    }
    if (const std::string file = variable("AWS_WEB_IDENTITY_TOKEN_FILE"); !file.empty())
        return from_origin("the web identity", assume_role(file));
    if (const std::string url = variable("AWS_CONTAINER_CREDENTIALS_FULL_URI"); !url.empty())
        return from_origin("the pod identity", ask_container_agent(url));
    if (const std::string path = variable("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"); !path.empty()) {
        // Anything else would become a part of the host's name.
        if (!path.starts_with('/'))
            return fail(Errc::invalid, "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI must begin with /");
        return from_origin("the task role", ask_container_agent(std::string(ecs_agent) + path));
    }
    if (settings_.uses_instance_role && variable("AWS_EC2_METADATA_DISABLED") != "true")
        return from_origin("the instance role", ask_instance());
    return fail(Errc::invalid,
                fmt::format("there are no credentials for S3; set {}, AWS_ACCESS_KEY_ID, a web or pod identity, a task "
                            "role, or {}=true",
                            settings_.names.access_key_id, settings_.names.instance_role));
}

Result<Credentials> CredentialChain::read_credentials_file() const {
    const std::string& path = settings_.credentials_file;
    MOLDAU_TRY(content, host_.read_file(path));
    // The parser's message may quote a secret.
    const Properties file = parse_properties(content).value_or(Properties());
    const auto value_of = [&file](const std::string& key) {
        auto found = file.find("rsm.config.storage." + key);
        if (found == file.end()) found = file.find(key);
        return found == file.end() ? std::string() : std::string(trimmed(found->second));
    };
    Credentials credentials{value_of("aws.access.key.id"), value_of("aws.secret.access.key"),
                            value_of("aws.session.token")};
    if (credentials.access_key_id.empty() || credentials.secret_access_key.empty())
        return fail(Errc::invalid, path + " must set aws.access.key.id and aws.secret.access.key");
    return credentials;
}

Result<std::string> CredentialChain::read_token(const std::string& path) const {
    MOLDAU_TRY(content, host_.read_file(path));
    std::string token(trimmed(without_utf8_mark(content)));
    if (token.empty()) return fail(Errc::invalid, path + " is empty");
    return token;
}

Result<std::string> CredentialChain::ask(const Request& request, std::string_view token) const {
    if (!std::ranges::all_of(request.headers, [](const auto& each) { return is_printable(each.second); }))
        return fail(Errc::invalid, "the token has a character that none can have");
    Result<Response> response = exchange_(request);
    // The path of a container's agent may be all that a request needs.
    const std::string service = request.url.substr(0, request.url.find('/', std::string_view("https://").size()));
    if (!response) return std::unexpected(std::move(response).error().within(service));
    if (response->is_success()) return std::move(response->body);
    const bool may_pass = response->status >= 500 || response->status == 429;
    return fail(may_pass ? Errc::io : Errc::invalid,
                fmt::format("{} responds with {}; check the role and who may assume it", service,
                            status_text(*response, {token})));
}

Result<Credentials> CredentialChain::assume_role(const std::string& token_file) const {
    const std::string role = variable("AWS_ROLE_ARN");
    if (role.empty()) return fail(Errc::invalid, "AWS_ROLE_ARN is not set");
    MOLDAU_TRY(token, read_token(token_file));
    const std::string form = fmt::format(
        "Action=AssumeRoleWithWebIdentity&Version=2011-06-15&RoleArn={}&RoleSessionName={}&WebIdentityToken={}",
        percent_encoded(role), percent_encoded(variable("AWS_ROLE_SESSION_NAME", "moldau")), percent_encoded(token));
    const Content body = Content::of(bytes_of(form));
    const std::string url = variable("AWS_ENDPOINT_URL_STS", amazon_endpoint("sts", settings_.region));
    const Request request{.method = "POST",
                          .url = url,
                          .headers = {{"content-type", "application/x-www-form-urlencoded"}},
                          .body = &body,
                          .stall_timeout = token_service_timeout};
    MOLDAU_TRY(text, ask(request, token));
    const XmlElement root = parse_xml(text).value_or(XmlElement());
    return temporary_credentials([&root](std::string_view name) { return root.find(name); }, "SessionToken");
}

Result<Credentials> CredentialChain::ask_container_agent(const std::string& url) const {
    Request request{.method = "GET", .url = url, .stall_timeout = local_service_timeout, .avoids_proxy = true};
    std::string token = variable("AWS_CONTAINER_AUTHORIZATION_TOKEN");
    if (const std::string file = variable("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"); !file.empty()) {
        MOLDAU_TRY(content, read_token(file));
        token = std::move(content);
    }
    if (!token.empty()) request.headers["authorization"] = token;
    MOLDAU_TRY(body, ask(request, token));
    return credentials_in_json(body);
}

Result<Credentials> CredentialChain::ask_instance() const {
    std::string service = variable("AWS_EC2_METADATA_SERVICE_ENDPOINT", "http://169.254.169.254");
    if (service.ends_with('/')) service.pop_back();
    const Content nothing = Content::of({});
    Request request{.method = "PUT",
                    .url = service + "/latest/api/token",
                    .headers = {{"x-aws-ec2-metadata-token-ttl-seconds", "60"}},
                    .body = &nothing,
                    .stall_timeout = local_service_timeout,
                    .avoids_proxy = true};
    MOLDAU_TRY(token, ask(request, ""));
    request.method = "GET";
    request.url = service + "/latest/meta-data/iam/security-credentials/";
    request.headers = {{"x-aws-ec2-metadata-token", std::string(trimmed(token))}};
    request.body = nullptr;
    MOLDAU_TRY(role, ask(request, trimmed(token)));
    request.url += percent_encoded(trimmed(role));
    MOLDAU_TRY(body, ask(request, trimmed(token)));
    return credentials_in_json(body);
}

}  // namespace moldau::objects
