#pragma once

#include <memory>
#include <string>
#include <vector>

#include <moldau/base/bytes.h>

namespace moldau::runtime {
class Tls;
class Workers;
}  // namespace moldau::runtime

namespace moldau::security {
class ClientMechanism;
}  // namespace moldau::security

namespace moldau::net {

/// How outgoing connections are secured. Null members leave their step out.
struct Credentials {
    std::shared_ptr<runtime::Tls> tls{};
    std::shared_ptr<security::ClientMechanism> login{};
    runtime::Workers* workers = nullptr;  ///< null: the login computes and waits on the caller's shard
};

/// The client for which a node forwards a request (KIP-590).
struct Origin {
    std::string principal;  ///< such as "User:alice"
    bool has_token_login = false;
    std::string host;  ///< its address
    std::string client_id;
    std::vector<std::string> groups{};
};

/// The version of an Envelope's principal that is followed by its groups. Controllers without groups reject it. They
/// would skip a tagged field, and then miss a Deny.
inline constexpr std::int16_t principal_with_groups_version = 10'000;

}  // namespace moldau::net
