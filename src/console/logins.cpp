#include "logins.h"

#include <algorithm>

#include <moldau/base/base64.h>
#include <moldau/base/log.h>
#include <moldau/security/crypto.h>
#include <moldau/security/oauth.h>

#include "responses.h"

namespace moldau::console {
namespace {

constexpr runtime::Duration login_lifetime = std::chrono::hours(12);
constexpr std::size_t max_logins = 1000;
constexpr std::size_t max_login_attempts = 16;
constexpr runtime::Duration sweep_interval = std::chrono::seconds(10);

}  // namespace

SharedToken share_token(std::string text) {
    auto token = std::make_shared<SharedToken::element_type>();
    token->with([&text](std::string& value) { value = std::move(text); });
    return token;
}

Logins::Logins(const http::Host& host)
    : host_(host), cookie_name_(fmt::format("moldau-{}-{}", host.node_id, host.listener.endpoint.port)) {
    if (!are_required()) anonymous_ = std::make_shared<Login>(host_, nullptr);
}

bool Logins::accept_passwords() const {
    return std::ranges::any_of(host_.listener.mechanisms,
                               [](const std::string& name) { return name == "PLAIN" || name.starts_with("SCRAM-"); });
}

bool Logins::accept_tokens() const {
    return std::ranges::count(host_.listener.mechanisms, "OAUTHBEARER") > 0;
}

std::string Logins::key_of(const http::Request& request) const {
    return security::hash(security::Digest::sha256, request.cookie(cookie_name_).value_or(""));
}

void Logins::end_if_expired(const Entry& entry) const {
    const std::optional<Timestamp> token_end = entry.login->token_expires_at;
    if (host_.shard.now() >= entry.expires_at || (token_end && host_.shard.clock().wall_time() >= *token_end))
        entry.login->end();
}

std::shared_ptr<Login> Logins::find(const http::Request& request) {
    schedule_sweep();
    if (anonymous_) return anonymous_;
    const auto found = entries_.find(key_of(request));
    if (found == entries_.end()) return nullptr;
    Entry& entry = found->second;
    entry.used_at = host_.shard.now();
    end_if_expired(entry);
    return entry.login->is_ended() ? nullptr : entry.login;
}

runtime::Task<client::Outcome<std::shared_ptr<Login>>> Logins::authenticate(runtime::Endpoint browser, Secret secret) {
    const auto current_token = [token = secret.token] { return token->with([](std::string text) { return text; }); };
    // The node's own check names the principal and the mechanism, and audits a failure with the browser's address.
    const std::string authorization =
        secret.token ? "Bearer " + current_token() : "Basic " + base64(bytes_of(secret.user + ":" + secret.password));
    const auto principal = co_await host_.users.log_in({.address = std::move(browser), .authorization = authorization});
    if (!principal) co_return nullptr;
    const auto scram = security::parse_scram_mechanism(principal->mechanism);
    auto mechanism = secret.token ? security::renewed_bearer_client(current_token)
                     : scram      ? security::scram_client(*scram, secret.user, secret.password, false)
                                  : security::plain_client(secret.user, secret.password);
    const auto login = std::make_shared<Login>(host_, std::move(mechanism));
    login->principal = principal->name;
    login->groups = principal->groups;
    Login::Lease lease = login->new_session();
    const client::Outcome<> opened = co_await lease.session->open();
    if (login->is_ended()) co_return nullptr;
    if (!opened) co_return client::failed(client::FailureKind::unreachable, opened.error().message);
    login->give_back(std::move(lease));
    co_return login;
}

runtime::Task<http::Response> Logins::log_in(const http::Request& request, Input input) {
    const std::optional<std::string> token = input.optional_text("token");
    const Secret secret = token ? Secret{.token = share_token(*token)}
                                : Secret{.user = input.text("user"), .password = input.text("password")};
    if (const client::Outcome<> checked = input.check(); !checked) co_return error_response(checked.error());
    if (!(secret.token ? accept_tokens() : accept_passwords()))
        co_return error_response(
            400, fmt::format("listener {} accepts no {}", host_.listener.name, secret.token ? "tokens" : "passwords"));
    if (attempts_ == max_login_attempts) co_return error_response(503, "too many logins are under way; try again");
    ++attempts_;
    auto login = co_await authenticate(request.caller.address, secret);
    --attempts_;
    if (!login) co_return error_response(login.error());
    if (!*login)
        co_return error_response(401, secret.token ? "the token is not valid" : "the user or the password is wrong");
    co_return admit(request, std::move(*login));
}

http::Response Logins::admit(const http::Request& request, std::shared_ptr<Login> login, bool is_behind_tls) {
    if (is_stopped_) return error_response(503, "the node is stopping");
    log::info("console: {} has logged in from {}", client::visible(login->principal), request.caller.address.host);
    http::Response response = done_response();
    response.headers.emplace_back("Set-Cookie", cookie_header(cookie_name_, add(std::move(login)), is_behind_tls));
    return response;
}

std::string Logins::add(std::shared_ptr<Login> login) {
    if (entries_.size() == max_logins) {
        const auto unused =
            std::ranges::min_element(entries_, {}, [](const auto& each) { return each.second.used_at; });
        unused->second.login->end();
        entries_.erase(unused);
    }
    const std::string cookie = security::random_text();
    const runtime::TimePoint now = host_.shard.now();
    entries_[security::hash(security::Digest::sha256, cookie)] = {std::move(login), runtime::after(now, login_lifetime),
                                                                  now};
    schedule_sweep();
    return cookie;
}

// Without a Path, the cookie applies to the API's directory, also under the prefix of a proxy.
std::string Logins::cookie_header(std::string_view name, std::string_view value, bool is_behind_tls) const {
    return fmt::format("{}={}; HttpOnly; SameSite=Strict{}{}", name, value,
                       host_.tls || is_behind_tls ? "; Secure" : "", value.empty() ? "; Max-Age=0" : "");
}

http::Response Logins::log_out(const http::Request& request) {
    if (const auto entry = entries_.extract(key_of(request))) entry.mapped().login->end();
    http::Response response = done_response();
    response.headers.emplace_back("Set-Cookie", cookie_header(cookie_name_, ""));
    return response;
}

void Logins::schedule_sweep() {
    if (sweep_timer_ || is_stopped_) return;
    sweep_timer_ = host_.shard.timers().add(runtime::after(host_.shard.now(), sweep_interval), [this] { sweep(); });
}

void Logins::sweep() {
    sweep_timer_.reset();
    for (auto& [key, entry] : entries_) {
        end_if_expired(entry);
        entry.login->close_old_sessions();
    }
    std::erase_if(entries_, [](const auto& each) { return each.second.login->is_ended(); });
    if (anonymous_) anonymous_->close_old_sessions();
    if (!entries_.empty() || (anonymous_ && anonymous_->has_idle_sessions())) schedule_sweep();
}

void Logins::stop() {
    is_stopped_ = true;
    if (sweep_timer_) host_.shard.timers().cancel(*sweep_timer_);
    if (anonymous_) anonymous_->end();
    for (auto& [key, entry] : std::exchange(entries_, {})) entry.login->end();
}

}  // namespace moldau::console
