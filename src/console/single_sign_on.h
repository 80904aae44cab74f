#pragma once
// Logins by OpenID Connect. The provider sends the browser back to the console's page, whose script posts the code. So
// all cookies stay SameSite=Strict. Tokens never reach the browser. Owned by the console; on its shard.

#include <list>

#include <moldau/security/openid.h>

#include "logins.h"

namespace moldau::console {

class SingleSignOn {
 public:
    /// `workers` wait for the provider.
    SingleSignOn(const http::Host& host, Logins& logins, security::OpenIdClient& provider, runtime::Workers& workers);

    /// Responds with the provider's URL, and a cookie that ties the attempt to this browser.
    runtime::Task<http::Response> start(const http::Request& request, Input input);
    /// Takes `state`, `code` and `iss` as the provider has sent them. The response sets the login's cookie.
    runtime::Task<http::Response> finish(const http::Request& request, Input input);

    std::uint64_t successes() const { return successes_; }
    std::uint64_t failures() const { return failures_; }
    runtime::Task<void> stop();

 private:
    struct Renewal {
        std::weak_ptr<Login> login;
        runtime::Endpoint browser;
        SharedToken token;
        std::string refresh_token{};
        Timestamp due_at{0};
    };

    /// Runs `call` on a worker, unless too many wait already.
    template <class Call>
    runtime::Task<std::invoke_result_t<Call&>> ask_provider(Call call);
    Result<security::OpenIdAttempt> find_attempt(const http::Request& request, std::string_view state) const;
    bool is_behind_tls() const { return provider_.settings().redirect_url.starts_with("https:"); }
    http::Response reject(const http::Request& request, const Error& error);
    void take_grant(security::OpenIdGrant grant, Renewal& renewal, Login& login) const;
    runtime::Task<void> run_renewals(runtime::Gate::Hold hold);
    runtime::Task<Result<>> renew(Renewal& renewal, Login& login);

    const http::Host& host_;
    Logins& logins_;
    security::OpenIdClient& provider_;
    runtime::Workers& workers_;
    const std::string key_;
    const std::string cookie_name_;
    std::list<Renewal> renewals_;
    std::size_t calls_ = 0;  ///< of browsers to the provider, under way
    std::uint64_t successes_ = 0;
    std::uint64_t failures_ = 0;
    runtime::TimePoint next_log_line_at_ = runtime::TimePoint::min();
    bool is_stopped_ = false;
    runtime::Signal stopped_{host_.shard};
    runtime::Gate tasks_{host_.shard};
};

}  // namespace moldau::console
