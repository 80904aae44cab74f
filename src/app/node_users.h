#pragma once
// Gives a service the node's logins and ACLs, which live on the first shard. Owned by Services; on the service's shard.

#include <map>

#include <moldau/api/api_service.h>
#include <moldau/api/security.h>
#include <moldau/http/users.h>

namespace moldau::app {

class NodeUsers final : public http::Users {
 public:
    /// `listener`: the Kafka listener whose rules apply.
    NodeUsers(runtime::Shard& home, runtime::Shard& first, api::ApiServices& services, const api::Security& security,
              std::string listener);

    runtime::Task<std::optional<http::Principal>> log_in(http::Caller caller) override;
    runtime::Task<bool> allows(http::Principal principal, http::Operation operation,
                               std::optional<std::string> topic) override;
    runtime::Task<TopicFilter> visible_topics(http::Principal principal) override;

 private:
    struct Login {
        http::Principal principal;
        runtime::TimePoint expires_at;
        std::int64_t generation = 0;
    };

    /// Returns `nullopt` for a deleted user. Only users of SCRAM can be deleted.
    runtime::Task<std::optional<std::int64_t>> find_generation(http::Principal principal);
    std::shared_ptr<net::Peer> peer_of(http::Principal principal) const;

    runtime::Shard& home_;
    runtime::Shard& first_;
    api::ApiServices& services_;
    const api::Security& security_;
    const std::string listener_;
    std::map<std::string, Login> logins_;  ///< by a hash of the credentials
};

}  // namespace moldau::app
