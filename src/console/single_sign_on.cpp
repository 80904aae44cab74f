#include "single_sign_on.h"

#include <moldau/base/log.h>
#include <moldau/base/number.h>
#include <moldau/security/crypto.h>

#include "responses.h"

namespace moldau::console {

using runtime::Task;
using security::OpenIdAttempt;
using security::OpenIdGrant;

namespace {

/// For the user to get through the provider's pages.
constexpr std::int64_t attempt_lifetime_ms = 30 * 60'000;
constexpr std::size_t max_provider_calls = 16;
constexpr runtime::Duration renewal_check_interval = std::chrono::seconds(1);
constexpr std::int64_t renewal_retry_ms = 10'000;

}  // namespace

SingleSignOn::SingleSignOn(const http::Host& host, Logins& logins, security::OpenIdClient& provider,
                           runtime::Workers& workers)
    : host_(host),
      logins_(logins),
      provider_(provider),
      workers_(workers),
      key_(security::random_text()),
      cookie_name_(logins.cookie_name() + "-sso") {
    runtime::spawn(host_.shard, run_renewals(tasks_.enter()));
}

template <class Call>
Task<std::invoke_result_t<Call&>> SingleSignOn::ask_provider(Call call) {
    const runtime::Gate::Hold hold = tasks_.enter();
    if (!hold || calls_ == max_provider_calls)
        co_return fail(Errc::would_block, "too many logins are under way; try again");
    ++calls_;
    auto result = co_await runtime::run_on_worker(&workers_, host_.shard, std::move(call));
    --calls_;
    co_return result;
}

Task<http::Response> SingleSignOn::start(const http::Request& request, Input input) {
    if (const client::Outcome<> checked = input.check(); !checked) co_return error_response(checked.error());
    const std::string seed = fmt::format("{}.{}", host_.shard.clock().wall_time(), security::random_text());
    const Result<std::string> url =
        co_await ask_provider([&] { return provider_.authorization_url(OpenIdAttempt::derive(key_, seed)); });
    if (!url) co_return reject(request, url.error());
    Json json;
    http::Response response = json_response(json.begin_object().field("url", *url).end_object());
    response.headers.emplace_back("Set-Cookie", logins_.cookie_header(cookie_name_, seed, is_behind_tls()));
    co_return response;
}

Result<OpenIdAttempt> SingleSignOn::find_attempt(const http::Request& request, std::string_view state) const {
    const std::string_view seed = request.cookie(cookie_name_).value_or("");
    OpenIdAttempt attempt = OpenIdAttempt::derive(key_, seed);
    if (!security::is_same_secret(attempt.state, state))
        return fail(Errc::invalid,
                    "the state belongs to no login that this browser has begun at this address; try again");
    const Timestamp begun_at(parse_number<std::int64_t>(seed.substr(0, seed.find('.'))).value_or(0));
    if (host_.shard.clock().wall_time() - begun_at > attempt_lifetime_ms)
        return fail(Errc::invalid, "the login has taken too long; try again");
    return attempt;
}

Task<http::Response> SingleSignOn::finish(const http::Request& request, Input input) {
    const std::string state = input.text("state");
    const std::optional<std::string> error = input.optional_text("error");
    const std::string description = input.optional_text("error_description").value_or("");
    const std::string code = error ? "" : input.text("code");
    const std::optional<std::string> issuer = input.optional_text("iss");
    if (const client::Outcome<> checked = input.check(); !checked) co_return error_response(checked.error());
    const Result<OpenIdAttempt> attempt = find_attempt(request, state);
    if (!attempt) co_return reject(request, attempt.error());
    if (issuer && issuer != provider_.settings().issuer)
        co_return reject(request, {Errc::invalid, "the response comes from another issuer"});
    if (error)
        co_return reject(request,
                         {Errc::invalid, fmt::format("the provider reports {:.100} {:.300}", *error, description)});
    Result<OpenIdGrant> grant = co_await ask_provider([&] { return provider_.redeem(*attempt, code); });
    if (!grant) co_return reject(request, grant.error());

    const SharedToken token = share_token(grant->token);
    const auto login = co_await logins_.authenticate(request.caller.address, {.token = token});
    if (!login) co_return reject(request, {Errc::io, login.error().message});
    if (!*login)
        co_return reject(request,
                         {Errc::invalid,
                          "the brokers reject the provider's token; the node's log has the reason. " + grant->summary});
    take_grant(std::move(*grant), renewals_.emplace_back(*login, request.caller.address, token), **login);
    ++successes_;
    http::Response response = logins_.admit(request, *login, is_behind_tls());
    response.headers.emplace_back("Set-Cookie", logins_.cookie_header(cookie_name_, "", is_behind_tls()));
    co_return response;
}

http::Response SingleSignOn::reject(const http::Request& request, const Error& error) {
    ++failures_;
    if (host_.shard.now() >= next_log_line_at_) {
        next_log_line_at_ = host_.shard.now() + std::chrono::seconds(1);
        log::info("console: a single sign-on from {} has failed: {}", request.caller.address.host,
                  client::visible(error.message));
    }
    return error_response(error.code == Errc::invalid ? 401 : 503, error.message);
}

void SingleSignOn::take_grant(OpenIdGrant grant, Renewal& renewal, Login& login) const {
    const Timestamp now = host_.shard.clock().wall_time();
    renewal.token->with([&grant](std::string& token) { token = std::move(grant.token); });
    renewal.refresh_token = std::move(grant.refresh_token);
    renewal.due_at = now + (grant.expires_at - now) / 2;
    login.token_expires_at = grant.expires_at;
}

Task<Result<>> SingleSignOn::renew(Renewal& renewal, Login& login) {
    Result<OpenIdGrant> grant =
        co_await runtime::run_on_worker(&workers_, host_.shard, [&] { return provider_.renew(renewal.refresh_token); });
    if (!grant) co_return std::unexpected(grant.error());
    if (grant->token.empty()) {
        renewal.refresh_token.clear();
        co_return fail(Errc::unsupported,
                       "the provider sends no new ID token, so it lasts until the first one expires");
    }
    const auto user =
        co_await host_.users.log_in({.address = renewal.browser, .authorization = "Bearer " + grant->token});
    if (!user || user->name != login.principal)
        co_return fail(Errc::invalid, "the new token is not valid for this user");
    take_grant(std::move(*grant), renewal, login);
    login.groups = user->groups;
    login.close_idle_sessions();
    co_return Result<>();
}

// Only this task erases renewals.
Task<void> SingleSignOn::run_renewals([[maybe_unused]] runtime::Gate::Hold hold) {
    while (!is_stopped_) {
        co_await stopped_.wait(host_.shard.now() + renewal_check_interval);
        std::erase_if(renewals_,
                      [](const Renewal& each) { return each.login.expired() || each.refresh_token.empty(); });
        for (Renewal& renewal : renewals_) {
            const std::shared_ptr<Login> login = renewal.login.lock();
            const Timestamp now = host_.shard.clock().wall_time();
            if (is_stopped_ || !login || login->is_ended() || now < renewal.due_at) continue;
            renewal.due_at = now + renewal_retry_ms;
            const Result<> renewed = co_await renew(renewal, *login);
            if (renewed) continue;
            if (renewed.error().code == Errc::invalid) login->end();
            log::info("console: the login of {} {}: {}", client::visible(login->principal),
                      login->is_ended() ? "ends" : "is not renewed", renewed.error().message);
        }
    }
}

Task<void> SingleSignOn::stop() {
    is_stopped_ = true;
    stopped_.notify_all();
    co_await tasks_.close();
}

}  // namespace moldau::console
