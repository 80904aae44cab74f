#pragma once
// The users who are logged in at this node, by the random value of their cookies. Owned by the console; on its shard.

#include <map>
#include <memory>
#include <string>

#include <moldau/runtime/guarded.h>

#include "input.h"
#include "login.h"

namespace moldau::console {

/// A token that can be renewed while other threads log in with it.
using SharedToken = std::shared_ptr<runtime::Guarded<std::string>>;
SharedToken share_token(std::string text);

class Logins {
 public:
    explicit Logins(const http::Host& host);

    /// Returns false on a listener without SASL, where everybody is ANONYMOUS.
    bool are_required() const { return !host_.listener.mechanisms.empty(); }
    bool accept_passwords() const;
    bool accept_tokens() const;

    /// Returns null if the request has no valid cookie.
    std::shared_ptr<Login> find(const http::Request& request);

    /// Logs in at the broker with `user` and `password`, or with `token`. The response sets the cookie.
    runtime::Task<http::Response> log_in(const http::Request& request, Input input);
    http::Response log_out(const http::Request& request);

    struct Secret {
        SharedToken token{};  ///< instead of user and password
        std::string user{};
        std::string password{};
    };

    /// Returns null if the secret is wrong.
    runtime::Task<client::Outcome<std::shared_ptr<Login>>> authenticate(runtime::Endpoint browser, Secret secret);
    /// Adds the login. The response sets its cookie. `is_behind_tls`: the browser reaches a proxy by HTTPS.
    http::Response admit(const http::Request& request, std::shared_ptr<Login> login, bool is_behind_tls = false);
    const std::string& cookie_name() const { return cookie_name_; }
    /// An empty value removes the cookie.
    std::string cookie_header(std::string_view name, std::string_view value, bool is_behind_tls = false) const;

    std::size_t size() const { return entries_.size(); }

    /// Ends all logins, and accepts no more.
    void stop();

 private:
    struct Entry {
        std::shared_ptr<Login> login;
        runtime::TimePoint expires_at;
        runtime::TimePoint used_at;
    };

    void end_if_expired(const Entry& entry) const;
    /// Returns the cookie's value.
    std::string add(std::shared_ptr<Login> login);
    std::string key_of(const http::Request& request) const;
    void schedule_sweep();
    void sweep();

    const http::Host& host_;
    /// Browsers send a cookie to all ports of a host, which may run several nodes.
    std::string cookie_name_;
    std::shared_ptr<Login> anonymous_;
    std::map<std::string, Entry> entries_;  // by the hash of the cookie, so that a look-up's duration reveals nothing
    std::size_t attempts_ = 0;              // under way
    std::optional<runtime::TimerQueue::Id> sweep_timer_;
    bool is_stopped_ = false;
};

}  // namespace moldau::console
