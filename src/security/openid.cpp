#include <fmt/format.h>

#include <moldau/base/json_reader.h>
#include <moldau/base/redaction.h>
#include <moldau/security/crypto.h>
#include <moldau/security/openid.h>
#include <moldau/security/stores.h>

#include "fields.h"
#include "jwt.h"
#include "oauth_url.h"
#include "scope.h"

namespace moldau::security {
namespace {

constexpr std::int64_t discovery_lifetime_ms = 600'000;
constexpr std::int64_t id_token_skew_ms = 30'000;

bool is_web_url(std::string_view url) {
    return (url.starts_with("https://") || url.starts_with("http://")) && !url.contains('#') && !url.contains(' ');
}

Result<std::string> read_authorization_parameters(std::string_view text) {
    constexpr std::string_view reserved =
        " response_type response_mode client_id redirect_uri scope state nonce code_challenge code_challenge_method ";
    std::string parameters;
    for (const std::string_view each : split_fields(text, '&', text.size() + 1)) {
        if (each.empty()) continue;
        const std::string_view name = each.substr(0, each.find('='));
        const bool is_encoded =
            std::ranges::all_of(each, [](unsigned char c) { return c > ' ' && c < 0x7F && c != '#'; });
        if (name.empty() || std::ranges::count(each, '=') != 1 || !is_encoded)
            return fail(Errc::invalid, fmt::format("moldau.console.oidc.parameters has '{}'; write them as in a URL, "
                                                   "such as access_type=offline&prompt=consent",
                                                   each));
        if (reserved.contains(fmt::format(" {} ", name)))
            return fail(Errc::invalid, fmt::format("moldau.console.oidc.parameters: the console sets {} itself", name));
        parameters += fmt::format("&{}", each);
    }
    return parameters;
}

/// The default access token of many providers is for their own services.
std::string summary_of(const Jwt& token, bool is_id_token) {
    const std::string audience = token.text("aud");
    return fmt::format("The {} token has the issuer '{:.200}'{}{}", is_id_token ? "ID" : "access", token.text("iss"),
                       !token.has_claim("aud") ? " and no audience"
                       : audience.empty()      ? ""
                                               : fmt::format(" and the audience '{:.200}'", audience),
                       is_id_token ? ""
                                   : ". If it is not meant for the brokers, set moldau.console.oidc.token=id, or see "
                                     "the provider's recipe in docs/operating/teams.md");
}

}  // namespace

Result<std::optional<OpenIdSettings>> read_openid_settings(const Properties& file, const Host& host) {
    const Scope scope(file);
    OpenIdSettings settings{.issuer = scope.get("moldau.console.oidc.issuer"),
                            .client_id = scope.get("moldau.console.oidc.client.id"),
                            .client_secret = scope.get("moldau.console.oidc.client.secret"),
                            .redirect_url = scope.get("moldau.console.oidc.redirect.url"),
                            .scope = scope.get("moldau.console.oidc.scope"),
                            .passes_id_token = scope.get("moldau.console.oidc.token") == "id"};
    if (settings.issuer.empty() && settings.client_id.empty()) return std::nullopt;
    if (!is_web_url(settings.issuer) || settings.issuer.contains("/.well-known/"))
        return fail(Errc::invalid,
                    fmt::format("moldau.console.oidc.issuer={}: it must be the URL in the claim iss of the tokens",
                                settings.issuer));
    if (settings.client_id.empty()) return fail(Errc::invalid, "single sign-on needs moldau.console.oidc.client.id");
    if (!is_web_url(settings.redirect_url))
        return fail(Errc::invalid,
                    "single sign-on needs the console's URL in moldau.console.oidc.redirect.url, such as "
                    "https://kafka.example.com/");
    std::ranges::replace(settings.scope, ',', ' ');
    if (!fmt::format(" {} ", settings.scope).contains(" openid "))
        return fail(Errc::invalid, "moldau.console.oidc.scope must include openid");
    MOLDAU_TRY(parameters, read_authorization_parameters(scope.get("moldau.console.oidc.parameters")));
    settings.parameters = std::move(parameters);
    if (const std::string path = scope.get("moldau.console.oidc.ca.file"); !path.empty()) {
        auto store = host.read_file(path).and_then([](const std::string& pem) { return read_trust_store(pem, {}); });
        if (!store) return std::unexpected(std::move(store).error().within("moldau.console.oidc.ca.file"));
        settings.trusted_pem = to_pem(*store);
    }
    MOLDAU_CHECK(check_curl());
    return settings;
}

OpenIdAttempt OpenIdAttempt::derive(std::string_view key, std::string_view seed) {
    const auto secret = [&](std::string_view purpose) {
        return url_base64(hmac(Digest::sha256, key, fmt::format("{} {}", purpose, seed)));
    };
    return {secret("state"), secret("nonce"), secret("verifier")};
}

Result<std::string> OpenIdClient::get(std::string url) const {
    return host_.fetch({.url = std::move(url), .trusted_pem = settings_.trusted_pem, .follows_redirects = true});
}

Result<OpenIdClient::Endpoints> OpenIdClient::discover() {
    const Timestamp now = host_.wall_time();
    const auto known = endpoints_.with([](const auto& endpoints) { return endpoints; });
    if (known && std::abs(now - known->loaded_at) < discovery_lifetime_ms) return *known;
    const std::string& issuer = settings_.issuer;
    const std::string url = issuer + (issuer.ends_with('/') ? "" : "/") + ".well-known/openid-configuration";
    MOLDAU_TRY(body, get(url));
    const auto document = parse_json(body);
    if (!document) return fail(Errc::io, url + " is not JSON");
    const auto member = [&](std::string_view name) { return std::string(string_member(*document, name).value_or("")); };
    if (member("issuer") != issuer)
        return fail(Errc::invalid,
                    fmt::format("the provider's issuer '{:.200}' is not moldau.console.oidc.issuer", member("issuer")));
    for (const std::string_view name : {"authorization_endpoint", "token_endpoint", "jwks_uri"})
        if (!is_web_url(member(name)) || (issuer.starts_with("https:") && !member(name).starts_with("https:")))
            return fail(Errc::invalid, fmt::format("{} has no {}, or one without TLS", redacted(url), name));
    Endpoints found{member("authorization_endpoint"), member("token_endpoint"), member("jwks_uri"), now};
    endpoints_.with([&found](auto& endpoints) { endpoints = found; });
    return found;
}

Result<std::string> OpenIdClient::authorization_url(const OpenIdAttempt& attempt) {
    MOLDAU_TRY(endpoints, discover());
    return fmt::format(
        "{}{}response_type=code&client_id={}&redirect_uri={}&scope={}&state={}&nonce={}&code_challenge={}"
        "&code_challenge_method=S256{}",
        endpoints.authorization, endpoints.authorization.contains('?') ? '&' : '?', form_encoded(settings_.client_id),
        form_encoded(settings_.redirect_url), form_encoded(settings_.scope), attempt.state, attempt.nonce,
        url_base64(hash(Digest::sha256, attempt.verifier)), settings_.parameters);
}

Result<OpenIdClient::Tokens> OpenIdClient::request_tokens(std::string form) {
    MOLDAU_TRY(endpoints, discover());
    HttpRequest request{.url = endpoints.token, .form = std::move(form), .trusted_pem = settings_.trusted_pem};
    const std::string client = form_encoded(settings_.client_id);
    if (settings_.client_secret.empty()) {
        request.form += "&client_id=" + client;
    } else {
        request.authorization = "Basic " + base64(bytes_of(client + ":" + form_encoded(settings_.client_secret)));
    }
    MOLDAU_TRY(body, host_.fetch(request));
    const auto response = parse_json(body);
    if (!response) return fail(Errc::io, fmt::format("the response of {} is not JSON", request.url));
    const auto member = [&](std::string_view name) { return std::string(string_member(*response, name).value_or("")); };
    return Tokens{member("id_token"), member("access_token"), member("refresh_token")};
}

// Logins are rare, so the keys are fetched for each, and a rotation needs no care.
Result<> OpenIdClient::verify_id_token(std::string_view text, std::string_view nonce) {
    const auto reject = [](std::string_view reason) {
        return fail(Errc::invalid, fmt::format("the ID token {}", reason));
    };
    const Result<Jwt> token = parse_jwt(text);
    if (!token) return reject("is missing, or is not a signed JWT");
    MOLDAU_TRY(endpoints, discover());
    MOLDAU_TRY(keys, get(endpoints.keys).and_then(parse_key_set));
    if (!verify_signature(*token, keys)) return reject("has no signature by a public key of the provider");
    if (token->text("iss") != settings_.issuer) return reject("has another issuer");
    const std::string party = token->text("azp");
    if (!token->has_audience(settings_.client_id) || (!party.empty() && party != settings_.client_id))
        return reject("has another audience");
    if (!is_same_secret(token->text("nonce"), nonce)) return reject("has the nonce of another login");
    if (token->time_ms("exp").value_or(0) + id_token_skew_ms <= host_.wall_time().value())
        return reject("has expired; compare the clocks");
    return {};
}

Result<OpenIdGrant> OpenIdClient::grant_of(Tokens tokens) const {
    std::string& text = settings_.passes_id_token ? tokens.id : tokens.access;
    const Result<Jwt> token = parse_jwt(text);
    if (!token && settings_.passes_id_token) return fail(Errc::invalid, "the provider has sent no ID token");
    if (!token)
        return fail(Errc::invalid,
                    "brokers cannot check the access token, which is not a JWT; set moldau.console.oidc.token=id");
    return OpenIdGrant{std::move(text), Timestamp(token->time_ms("exp").value_or(0)), std::move(tokens.refresh),
                       summary_of(*token, settings_.passes_id_token)};
}

Result<OpenIdGrant> OpenIdClient::redeem(const OpenIdAttempt& attempt, std::string_view code) {
    Result<Tokens> tokens =
        request_tokens(fmt::format("grant_type=authorization_code&code={}&redirect_uri={}&code_verifier={}",
                                   form_encoded(code), form_encoded(settings_.redirect_url), attempt.verifier));
    if (!tokens && tokens.error().code == Errc::invalid)
        tokens.error().message += "; the code is used up, or the console's client id or secret is wrong";
    if (!tokens) return std::unexpected(tokens.error());
    MOLDAU_CHECK(verify_id_token(tokens->id, attempt.nonce));
    return grant_of(std::move(*tokens));
}

Result<OpenIdGrant> OpenIdClient::renew(const std::string& refresh_token) {
    MOLDAU_TRY(tokens, request_tokens("grant_type=refresh_token&refresh_token=" + form_encoded(refresh_token)));
    if (tokens.refresh.empty()) tokens.refresh = refresh_token;
    if (settings_.passes_id_token && tokens.id.empty()) return OpenIdGrant{"", Timestamp(0), std::move(tokens.refresh)};
    return grant_of(std::move(tokens));
}

}  // namespace moldau::security
