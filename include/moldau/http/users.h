#pragma once
// The node's logins and ACLs, for a service. Implemented by app; called on the service's shard.

#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <moldau/http/message.h>

namespace moldau::http {

struct Principal {
    std::string name = "User:ANONYMOUS";
    std::string host{};       ///< the address of the HTTP client, for ACLs that name hosts
    std::string mechanism{};  ///< of SASL, which has accepted the credentials
    std::vector<std::string> groups{};
};

enum class Operation : std::uint8_t { describe, write, remove, alter_configs };

class Users {
 public:
    virtual ~Users() = default;

    /// Identifies a caller by its certificate, by Basic for the users of PLAIN and SCRAM, or by a Bearer token. On a
    /// listener without logins every caller is ANONYMOUS. Returns `nullopt` if the login fails; the failure is logged,
    /// audited and delayed. A success is cached for a few seconds.
    virtual runtime::Task<std::optional<Principal>> log_in(Caller caller) = 0;

    /// Asks the ACLs about a topic, or without one about the cluster. A denial is logged and audited.
    virtual runtime::Task<bool> allows(Principal principal, Operation operation, std::optional<std::string> topic) = 0;

    using TopicFilter = std::function<bool(std::string_view topic)>;
    /// Returns a function that tells whether the principal may describe a topic, by the current ACLs. It leaves no
    /// trace in logs. Null: all topics pass.
    virtual runtime::Task<TopicFilter> visible_topics(Principal principal) = 0;
};

}  // namespace moldau::http
