#include "credentials.h"

#include <algorithm>
#include <ctime>

#include <fmt/format.h>

#include <moldau/base/json_reader.h>
#include <moldau/base/percent_encoding.h>
#include <moldau/config/config_def.h>

#include "s3_errors.h"
#include "xml.h"

namespace moldau::objects {
namespace {

using metadata::trimmed;

constexpr std::int64_t renewal_retry_ms = 10'000;
constexpr std::chrono::seconds local_service_timeout{5};

bool fits_header(std::string_view text) {
    return std::ranges::all_of(text, [](char c) { return c >= ' ' && c <= '~'; });
}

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
    if (found && !fits_header(found->access_key_id + found->session_token))
        found = fail(Errc::invalid, "the key id or the token has a character that none can have");
    // A missing token file must not look like a missing object.
    if (!found)
        return fail(found.error().code == Errc::not_found ? Errc::invalid : found.error().code,
                    fmt::format("no credentials from {}: {}", origin, found.error().message));
    found->origin = std::move(origin);
    return found;
}

}  // namespace

Result<Credentials> CredentialChain::current() {
    const std::lock_guard lock(mutex_);
    const Timestamp now = host_.wall_time();
    if (cached_ && now < cached_->renew_at) return cached_->credentials;
    Result<Credentials> fresh = obtain();
    if (fresh) {
        cached_ = Cached{*fresh, fresh->expires_at ? now + (*fresh->expires_at - now) / 2 : Timestamp(INT64_MAX)};
    } else if (cached_ && now < cached_->credentials.expires_at) {
        cached_->renew_at = std::min(now + renewal_retry_ms, *cached_->credentials.expires_at);
        return cached_->credentials;
    }
    return fresh;
}

void CredentialChain::expire() {
    const std::lock_guard lock(mutex_);
    cached_.reset();
}

std::string CredentialChain::variable(const std::string& name, const std::string& otherwise) const {
    const std::string value(trimmed(host_.variable(name).value_or("")));
    return value.empty() ? otherwise : value;
}

Result<Credentials> CredentialChain::obtain() const {
    if (!settings_.access_key_id.empty())
        return from_origin("storage.aws.access.key.id",
                           Credentials{settings_.access_key_id, settings_.secret_access_key});
    if (const std::string id = variable("AWS_ACCESS_KEY_ID"); !id.empty()) {
        const std::string secret = variable("AWS_SECRET_ACCESS_KEY");
        if (secret.empty()) return fail(Errc::invalid, "AWS_ACCESS_KEY_ID is set; set AWS_SECRET_ACCESS_KEY too");
        return from_origin("AWS_ACCESS_KEY_ID", Credentials{id, secret, variable("AWS_SESSION_TOKEN")});
    }
    if (const std::string file = variable("AWS_WEB_IDENTITY_TOKEN_FILE"); !file.empty())
        return from_origin("the web identity", assume_role(file));
    if (const std::string url = variable("AWS_CONTAINER_CREDENTIALS_FULL_URI"); !url.empty())
        return from_origin("the pod identity", ask_container_agent(url));
    if (settings_.uses_instance_role && variable("AWS_EC2_METADATA_DISABLED") != "true")
        return from_origin("the instance role", ask_instance());
    return fail(Errc::invalid,
                "there are no credentials for S3; set storage.aws.access.key.id, AWS_ACCESS_KEY_ID, a web or pod "
                "identity, or moldau.remote.instance.role=true");
}

Result<std::string> CredentialChain::read_token(const std::string& path) const {
    MOLDAU_TRY(content, host_.read_file(path));
    std::string token(trimmed(content.starts_with("\xef\xbb\xbf") ? content.substr(3) : content));
    if (token.empty()) return fail(Errc::invalid, path + " is empty");
    return token;
}

Result<std::string> CredentialChain::ask(const Request& request) const {
    if (!std::ranges::all_of(request.headers, [](const auto& each) { return fits_header(each.second); }))
        return fail(Errc::invalid, "the token has a character that none can have");
    Result<Response> response = exchange_(request);
    if (!response) return std::unexpected(std::move(response).error().within(request.url));
    if (response->is_success()) return std::move(response->body);
    const bool may_pass = response->status >= 500 || response->status == 429;
    return fail(
        may_pass ? Errc::io : Errc::invalid,
        fmt::format("{} responds with {}; check the role and who may assume it", request.url, status_text(*response)));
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
    MOLDAU_TRY(text, ask({"POST", url, {{"content-type", "application/x-www-form-urlencoded"}}, &body}));
    const XmlElement root = parse_xml(text).value_or(XmlElement());
    return temporary_credentials([&root](std::string_view name) { return root.find(name); }, "SessionToken");
}

Result<Credentials> CredentialChain::ask_container_agent(const std::string& url) const {
    Request request{.method = "GET", .url = url, .stall_timeout = local_service_timeout, .avoids_proxy = true};
    if (const std::string file = variable("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"); !file.empty()) {
        MOLDAU_TRY(token, read_token(file));
        request.headers["authorization"] = std::move(token);
    } else if (std::string token = variable("AWS_CONTAINER_AUTHORIZATION_TOKEN"); !token.empty()) {
        request.headers["authorization"] = std::move(token);
    }
    MOLDAU_TRY(body, ask(request));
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
    MOLDAU_TRY(token, ask(request));
    request.method = "GET";
    request.url = service + "/latest/meta-data/iam/security-credentials/";
    request.headers = {{"x-aws-ec2-metadata-token", std::string(trimmed(token))}};
    request.body = nullptr;
    MOLDAU_TRY(role, ask(request));
    request.url += percent_encoded(trimmed(role));
    MOLDAU_TRY(body, ask(request));
    return credentials_in_json(body);
}

}  // namespace moldau::objects
