#pragma once
// SASL mechanisms for both sides. A mechanism is shared by all connections and thread-safe; an exchange is one login.
// Errors are for the operator and hold no secret. Clients that fail learn only that they did.

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <moldau/base/ids.h>
#include <moldau/base/result.h>
#include <moldau/security/scram.h>

namespace moldau::security {

struct Identity {
    std::string principal;  ///< such as "User:alice"
    bool is_token = false;  ///< proven by a delegation token
    std::optional<Timestamp> expires_at{};
    std::vector<std::string> groups{};  ///< such as "Group:admins"
};

struct ScramAccount {
    ScramCredential credential;
    Identity identity;
};

/// Finds a user, or with `is_token` a valid delegation token by its id. Called on any thread.
using ScramLookup =
    std::function<std::optional<ScramAccount>(ScramMechanism mechanism, const std::string& name, bool is_token)>;

struct ServerStep {
    std::string challenge;
    std::optional<Identity> identity{};  ///< set when the login has succeeded
};

class ServerExchange {
 public:
    virtual ~ServerExchange() = default;
    /// After an error or a success it must not be called again.
    virtual Result<ServerStep> evaluate(std::string_view message) = 0;
    /// Returns whether evaluate() may compute for long or wait for another server.
    virtual bool may_block(std::string_view /*message*/) const { return false; }
    /// Returns the name that the client has claimed so far.
    const std::string& user() const { return user_; }

 protected:
    std::string user_;
};

class ServerMechanism {
 public:
    virtual ~ServerMechanism() = default;
    /// The mechanism must outlive the exchange.
    virtual std::unique_ptr<ServerExchange> begin(ScramLookup lookup) = 0;
};

class ClientExchange {
 public:
    virtual ~ClientExchange() = default;
    /// Returns the next message, or `nullopt` when the login is complete. The first challenge is empty. May block.
    virtual Result<std::optional<std::string>> respond(std::string_view challenge) = 0;
};

class ClientMechanism {
 public:
    virtual ~ClientMechanism() = default;
    virtual std::string_view name() const = 0;
    /// `host`: the server's name. The mechanism must outlive the exchange.
    virtual std::unique_ptr<ClientExchange> begin(const std::string& host) = 0;
};

/// Longer names are rejected before they reach a log.
inline constexpr std::size_t max_user_name_bytes = 1024;

/// `passwords`: by user.
std::shared_ptr<ServerMechanism> plain_server(std::map<std::string, std::string> passwords);
std::shared_ptr<ClientMechanism> plain_client(const std::string& user, const std::string& password);

std::shared_ptr<ServerMechanism> scram_server(ScramMechanism mechanism);
/// With `is_token`, user and password are the id and the HMAC of a delegation token.
std::shared_ptr<ClientMechanism> scram_client(ScramMechanism mechanism, std::string user, std::string password,
                                              bool is_token);

}  // namespace moldau::security
