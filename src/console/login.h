#pragma once
// A user who is logged in: the credentials, and all connections that were made with them. Shared by the table of logins
// and by the user's running requests; on the console's shard.

#include <memory>
#include <string>
#include <vector>

#include <moldau/client/net_connector.h>
#include <moldau/client/session.h>
#include <moldau/http/service.h>

namespace moldau::console {

class Login final : public client::Connector, public std::enable_shared_from_this<Login> {
 public:
    /// A session that one request has to itself. It must not outlive its login.
    struct Lease {
        std::unique_ptr<client::Session> session;
        runtime::TimePoint created_at;
        bool is_reused = false;
    };

    /// `mechanism`: null on a listener without SASL.
    Login(const http::Host& host, std::shared_ptr<security::ClientMechanism> mechanism);

    /// Ends the login if a broker rejects the credentials.
    runtime::Task<Result<std::shared_ptr<client::Connection>>> connect(runtime::Endpoint endpoint,
                                                                       runtime::TimePoint deadline) override;

    /// Returns a session that has no connections yet.
    Lease new_session();
    /// Returns an idle session, or else a new one.
    Lease reuse_session();
    void give_back(Lease lease);
    /// Closes idle sessions that are too old. Brokers check a password only when a connection is made, so this limits
    /// how long a former password gives access.
    void close_old_sessions();
    void close_idle_sessions() { idle_.clear(); }
    bool has_idle_sessions() const { return !idle_.empty(); }

    /// Closes all connections and makes no more.
    void end();
    bool is_ended() const { return is_ended_; }

    std::string principal = http::Principal().name;
    std::vector<std::string> groups;
    std::optional<Timestamp> token_expires_at;  ///< after a single sign-on

 private:
    runtime::Shard& shard_;
    runtime::Endpoint bootstrap_;
    bool has_credentials_;
    client::NetConnector connector_;
    std::vector<std::weak_ptr<client::Connection>> connections_;
    std::vector<Lease> idle_;
    bool is_ended_ = false;
};

}  // namespace moldau::console
