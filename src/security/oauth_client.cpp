#include <fmt/format.h>

#include <moldau/base/base64.h>
#include <moldau/base/json.h>
#include <moldau/base/json_reader.h>
#include <moldau/base/text.h>
#include <moldau/security/oauth.h>
#include <moldau/security/token_cache.h>

#include "jwt.h"
#include "oauth_url.h"

namespace moldau::security {
namespace {

class OauthClient final : public ClientMechanism {
 public:
    OauthClient(TokenSource source, Host host) : source_(std::move(source)), host_(std::move(host)) {}
    explicit OauthClient(std::function<std::string()> token) : given_token_(std::move(token)) {}

    std::string_view name() const override { return "OAUTHBEARER"; }
    std::unique_ptr<ClientExchange> begin(const std::string& /*host*/) override {
        return std::make_unique<Login>(*this);
    }

 private:
    class Login final : public ClientExchange {
     public:
        explicit Login(OauthClient& client) : client_(client) {}
        Result<std::optional<std::string>> respond(std::string_view challenge) override {
            if (!std::exchange(has_sent_token_, true)) {
                MOLDAU_TRY(token, client_.token());
                return bearer_message(token, client_.source_.extensions);
            }
            if (challenge.empty()) return std::nullopt;
            return "\x01";  // acknowledges the server's error
        }

     private:
        OauthClient& client_;
        bool has_sent_token_ = false;
    };

    Result<std::string> token() {
        if (given_token_) return given_token_();
        return tokens_.get([this] { return host_.wall_time(); }, [this] { return new_token(); });
    }

    /// It is due after three quarters of its lifetime.
    Result<TokenCache::Token> new_token() const {
        const std::int64_t now_ms = host_.wall_time().value();
        Result<std::string> text = obtain(now_ms);
        if (!text) return std::unexpected(std::move(text).error().within("sasl.oauthbearer.token.endpoint.url"));
        const auto parsed = parse_jwt(*text);
        const std::int64_t expires_at_ms = parsed ? parsed->time_ms("exp").value_or(now_ms) : now_ms;
        return TokenCache::Token{*text, Timestamp(now_ms + (expires_at_ms - now_ms) / 4 * 3), Timestamp(expires_at_ms)};
    }

    Result<std::string> obtain(std::int64_t now_ms) const {
        if (source_.endpoint.url.empty()) return unsigned_token(now_ms / 1000);
        HttpRequest request = source_.endpoint;
        request.authorization = "Basic " + base64(bytes_of(source_.client_id + ":" + source_.client_secret));
        request.form = "grant_type=client_credentials";
        if (!source_.scope.empty()) request.form += "&scope=" + form_encoded(source_.scope);
        MOLDAU_TRY(body, load_url(host_, request));
        if (is_file_url(request.url)) return std::string(trimmed(body));
        const auto json = parse_json(body);
        const auto token = json ? string_member(*json, "access_token") : std::nullopt;
        if (!token) return fail(Errc::invalid, fmt::format("the response of {} has no access_token", request.url));
        return std::string(*token);
    }

    std::string unsigned_token(std::int64_t now_s) const {
        constexpr std::int64_t lifetime_s = 3600;
        Json claims;
        claims.begin_object().field("sub", source_.client_id).field("iat", now_s).field("exp", now_s + lifetime_s);
        return fmt::format("{}.{}.", url_base64(R"({"alg":"none"})"), url_base64(claims.end_object().text()));
    }

    const TokenSource source_{};
    const Host host_{};
    const std::function<std::string()> given_token_{};
    TokenCache tokens_;
};

}  // namespace

std::string bearer_message(std::string_view token, const std::map<std::string, std::string>& extensions) {
    constexpr char separator = '\x01';
    std::string message = fmt::format("n,,{0}auth=Bearer {1}{0}", separator, token);
    for (const auto& [name, value] : extensions) message += fmt::format("{}={}{}", name, value, separator);
    return message + separator;
}

std::shared_ptr<ClientMechanism> oauth_client(TokenSource source, const Host& host) {
    return std::make_shared<OauthClient>(std::move(source), host);
}

std::shared_ptr<ClientMechanism> renewed_bearer_client(std::function<std::string()> current_token) {
    return std::make_shared<OauthClient>(std::move(current_token));
}

}  // namespace moldau::security
