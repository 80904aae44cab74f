#pragma once
// Finds the credentials for S3 in the order of docs/operating/tiering.md, and renews temporary ones and those of a
// file. Thread-safe.

#include <mutex>
#include <optional>
#include <string>

#include <moldau/objects/http.h>
#include <moldau/objects/settings.h>
#include <moldau/runtime/guarded.h>

namespace moldau::objects {

struct Credentials {
    std::string access_key_id{};
    std::string secret_access_key{};
    std::string session_token{};
    std::string origin{};  ///< for messages: the setting, variable or service that gave them
    std::optional<Timestamp> expires_at{};
};

class CredentialChain {
 public:
    CredentialChain(S3Settings settings, security::Host host, Exchange exchange)
        : settings_(std::move(settings)), host_(std::move(host)), exchange_(std::move(exchange)) {}

    /// Waits for the network only if there are no valid ones.
    Result<Credentials> current();
    /// Renews them after half their lifetime, and may wait for the network. If that fails, the old ones serve until
    /// they expire. One thread calls it every second or so.
    void renew_if_due();
    /// Lets the next call renew them, because the store takes `rejected` for expired.
    void expire(const Credentials& rejected);
    /// Describes a renewal that is long overdue; otherwise returns an empty text. Does not wait.
    std::string problem() const;

 private:
    static constexpr Timestamp never{INT64_MAX};

    struct State {
        std::optional<Credentials> credentials{};
        Timestamp renew_at = never;
        Timestamp overdue_at = never;
        std::uint64_t attempts = 0;
        std::optional<Error> failure{};        ///< of the last attempt
        std::optional<Timestamp> warned_at{};  ///< since the last success
    };

    State snapshot() const;
    /// Shares the outcome of any attempt that has ended after the first `seen_attempts`.
    Result<Credentials> renew(std::uint64_t seen_attempts);
    void on_renewed(State& state, const Credentials& fresh) const;
    void on_failed(State& state, const Error& error) const;
    std::string describe_failure(const State& state) const;

    Result<Credentials> obtain() const;
    Result<Credentials> read_credentials_file() const;
    Result<Credentials> assume_role(const std::string& token_file) const;
    Result<Credentials> ask_container_agent(const std::string& url) const;
    Result<Credentials> ask_instance() const;
    /// Returns the body of a successful response. `token` is the request's secret.
    Result<std::string> ask(const Request& request, std::string_view token) const;
    Result<std::string> read_token(const std::string& path) const;
    std::string variable(const std::string& name, const std::string& otherwise = "") const;

    const S3Settings settings_;
    const security::Host host_;
    const Exchange exchange_;
    std::mutex renewal_mutex_;  ///< held during a renewal, so that one thread asks for all
    runtime::Guarded<State> state_;
};

}  // namespace moldau::objects
