#include <algorithm>

#include <moldau/base/log.h>
#include <moldau/base/plural.h>
#include <moldau/base/utc.h>
#include <moldau/config/config_def.h>
#include <moldau/config/group_principals.h>
#include <moldau/config/listeners.h>
#include <moldau/runtime/guarded.h>
#include <moldau/security/oauth.h>

#include "fields.h"
#include "jwt.h"
#include "oauth_url.h"

namespace moldau::security {
namespace {

/// Anybody can send a token with an unknown key id, so the provider is asked at most this often.
constexpr std::int64_t min_refresh_pause_ms = 5'000;

/// The provider's keys. One login at a time fetches them; the others go on with the known ones.
class ProviderKeys {
 public:
    ProviderKeys(const TokenRules& rules, const Host& host) : rules_(rules), host_(host) {}

    Result<> verify(const Jwt& token) {
        const std::int64_t age_ms = host_.wall_time() - state_.with([](const State& state) { return state.loaded_at; });
        if (age_ms > rules_.refresh_ms) refresh_and_log();
        Result<> verified = verify_signature(token, *keys());
        if (verified || verified.error().code != Errc::not_found) return verified;
        refresh_and_log();
        return verify_signature(token, *keys());
    }

    Result<> refresh() {
        const Timestamp now = host_.wall_time();
        const bool may_fetch = state_.with([now](State& state) {
            if (state.is_fetching || std::abs(now - state.tried_at) < min_refresh_pause_ms) return false;
            return state.is_fetching = true;
        });
        if (!may_fetch) return {};
        auto fetched = load_url(host_, rules_.keys).and_then(parse_key_set);
        state_.with([&, end = host_.wall_time()](State& state) {
            state.is_fetching = false;
            state.tried_at = end;
            if (!fetched) return;
            state.keys = std::make_shared<const KeySet>(std::move(*fetched));
            state.loaded_at = end;
        });
        if (fetched) return {};
        return std::unexpected(std::move(fetched).error().within("sasl.oauthbearer.jwks.endpoint.url"));
    }

    void refresh_and_log() {
        if (const Result<> refreshed = refresh(); !refreshed)
            log::warn("{}; tokens are checked with the {}", refreshed.error().message,
                      counted(keys()->size(), "known key"));
    }

 private:
    struct State {
        std::shared_ptr<const KeySet> keys = std::make_shared<const KeySet>();
        Timestamp loaded_at{0};
        Timestamp tried_at{0};
        bool is_fetching = false;
    };

    std::shared_ptr<const KeySet> keys() const {
        return state_.with([](const State& state) { return state.keys; });
    }

    const TokenRules& rules_;
    const Host& host_;
    runtime::Guarded<State> state_;
};

/// The scheme may be in any case, and more than one blank may follow it.
std::optional<std::string_view> find_bearer_token(const std::vector<std::string_view>& fields) {
    constexpr std::string_view key = "auth=";
    for (const std::string_view field : fields) {
        if (!field.starts_with(key)) continue;
        const auto words = split_fields(field.substr(key.size()), ' ', 2);
        if (words.size() == 2 && upper_case(std::string(words[0])) == "BEARER") return trimmed(words[1]);
    }
    return std::nullopt;
}

class OauthServer final : public ServerMechanism {
 public:
    OauthServer(TokenRules rules, Host host) : rules_(std::move(rules)), host_(std::move(host)) {}

    std::unique_ptr<ServerExchange> begin(ScramLookup /*lookup*/) override { return std::make_unique<Check>(*this); }
    ProviderKeys& keys() { return keys_; }

 private:
    class Check final : public ServerExchange {
     public:
        explicit Check(OauthServer& server) : server_(server) {}
        bool may_block(std::string_view /*message*/) const override { return !failure_; }

        Result<ServerStep> evaluate(std::string_view message) override {
            if (failure_) return std::unexpected(*failure_);
            const auto fields = split_fields(message, '\x01', 64);
            const auto header = split_fields(fields[0], ',', 3);
            const auto token = find_bearer_token(fields);
            if (header.size() != 3 || header[0] != "n" || !token)
                return fail(Errc::invalid, "the message does not follow RFC 7628");
            Result<Identity> identity = server_.identify(*token, user_);
            if (!identity) {
                // The client acknowledges this challenge, and the login fails then.
                failure_ = std::move(identity).error();
                return ServerStep{R"({"status":"invalid_token"})"};
            }
            if (!header[1].empty() && header[1] != "a=" + user_)
                return fail(Errc::invalid, "the client asks to act as another user; leave the authorization id empty");
            return ServerStep{.challenge = {}, .identity = std::move(*identity)};
        }

     private:
        OauthServer& server_;
        std::optional<Error> failure_;
    };

    /// Sets `claimed_user` also if the token is rejected.
    Result<Identity> identify(std::string_view text, std::string& claimed_user) {
        MOLDAU_TRY(token, parse_jwt(text));
        const std::string subject = token.text(rules_.subject_claim);
        claimed_user = subject.substr(0, max_user_name_bytes);
        if (!rules_.keys.url.empty()) {
            MOLDAU_CHECK(keys_.verify(token));
        } else if (token.algorithm != "none") {
            return fail(Errc::invalid, "the token is signed, but sasl.oauthbearer.jwks.endpoint.url is not set");
        }
        const std::int64_t now_ms = host_.wall_time().value();
        const auto expiry_ms = token.time_ms("exp");
        if (!expiry_ms || !token.time_ms("iat") || subject.empty() || subject.size() > max_user_name_bytes)
            return fail(Errc::invalid, fmt::format("the token needs the claims exp, iat and {}", rules_.subject_claim));
        if (*expiry_ms + rules_.skew_ms <= now_ms)
            return fail(Errc::invalid,
                        fmt::format("the token of '{}' expired at {}", subject, utc(Timestamp(*expiry_ms))));
        if (token.time_ms("nbf").value_or(0) > now_ms + rules_.skew_ms)
            return fail(Errc::invalid, fmt::format("the token of '{}' is not valid yet; compare the clocks", subject));
        if (!rules_.issuer.empty() && token.text("iss") != rules_.issuer)
            return fail(
                Errc::invalid,
                fmt::format("the token's issuer '{:.200}' is not sasl.oauthbearer.expected.issuer", token.text("iss")));
        if (!rules_.audiences.empty() &&
            std::ranges::none_of(rules_.audiences, std::bind_front(&Jwt::has_audience, &token)))
            return fail(Errc::invalid, "the token names no audience of sasl.oauthbearer.expected.audience");
        MOLDAU_TRY(groups, groups_of(token, subject));
        return Identity{
            .principal = "User:" + subject, .expires_at = Timestamp(*expiry_ms), .groups = std::move(groups)};
    }

    Result<std::vector<std::string>> groups_of(const Jwt& token, std::string_view subject) {
        if (rules_.groups_claim.empty()) return {};
        MOLDAU_TRY(groups, token.groups(rules_.groups_claim));
        if (rules_.is_groups_claim_optional || token.has_claim(rules_.groups_claim)) return groups;
        if (!has_warned_of_groups_.exchange(true))
            log::warn(
                "the token of '{}' lacks the claim '{}', so the denials of all groups apply. Check "
                "moldau.oauthbearer.groups.claim and the provider. If it omits the claim only for users without "
                "groups, set moldau.oauthbearer.groups.claim.optional=true. This is logged once",
                subject, rules_.groups_claim);
        return std::vector{std::string(metadata::unknown_groups)};
    }

    const TokenRules rules_;
    const Host host_;
    ProviderKeys keys_{rules_, host_};
    std::atomic<bool> has_warned_of_groups_ = false;
};

}  // namespace

Result<std::shared_ptr<ServerMechanism>> oauth_server(TokenRules rules, const Host& host) {
    const std::string url = rules.keys.url;
    auto server = std::make_shared<OauthServer>(std::move(rules), host);
    if (is_file_url(url)) {
        MOLDAU_CHECK(server->keys().refresh());
    } else if (!url.empty()) {
        server->keys().refresh_and_log();
    }
    return server;
}

}  // namespace moldau::security
