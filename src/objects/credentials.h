#pragma once
// Finds the credentials for S3 in the order of docs/TIERING.md, and renews temporary ones. Thread-safe; a call may wait
// for the network.

#include <mutex>
#include <optional>
#include <string>

#include <moldau/objects/settings.h>

#include "http.h"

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

    /// Renews them after half their lifetime. If that fails, the old ones serve until they expire.
    Result<Credentials> current();
    /// Lets the next call renew them, because the store takes them for expired.
    void expire();

 private:
    struct Cached {
        Credentials credentials;
        Timestamp renew_at;
    };

    Result<Credentials> obtain() const;
    Result<Credentials> assume_role(const std::string& token_file) const;
    Result<Credentials> ask_container_agent(const std::string& url) const;
    Result<Credentials> ask_instance() const;
    /// Returns the body of a successful response.
    Result<std::string> ask(const Request& request) const;
    Result<std::string> read_token(const std::string& path) const;
    std::string variable(const std::string& name, const std::string& otherwise = "") const;

    const S3Settings settings_;
    const security::Host host_;
    const Exchange exchange_;
    std::mutex mutex_;  ///< held during a renewal, so that one thread asks for all
    std::optional<Cached> cached_;
};

}  // namespace moldau::objects
