#pragma once
// Enforces the ACLs of a shard's view as Kafka's StandardAuthorizer does, and reports denials and administrative
// access. One for each shard.

#include <array>
#include <memory>
#include <set>

#include <moldau/api/authorizer.h>
#include <moldau/api/security.h>
#include <moldau/node/node.h>

namespace moldau::api {

class AclAuthorizer final : public Authorizer {
 public:
    AclAuthorizer(const node::Node& node, runtime::Shard& shard, Security& security)
        : node_(node), shard_(shard), settings_(security.settings.acls), audit_(security.audit) {}

    bool allows(const net::Peer& peer, Operation operation, ResourceType type, std::string_view name) override;
    bool allows_quietly(const net::Peer& peer, Operation operation, ResourceType type, std::string_view name) override;
    bool allows_any(const net::Peer& peer, Operation operation, ResourceType type) override;
    Filter filter(const net::Peer& peer, Operation operation, ResourceType type) override;

 private:
    /// An access that was allowed by `image`. Producers repeat the same few in every request.
    struct Allowed {
        std::weak_ptr<const metadata::Image> image;
        std::string principal;
        std::string host;
        Operation operation{};
        ResourceType type{};
        std::string name;
        std::vector<std::string> groups;

        bool covers(const std::shared_ptr<const metadata::Image>& current, const metadata::Access& access) const;
    };

    void log_denial(const net::Peer& peer, const metadata::Access& access, std::string_view reason);

    const node::Node& node_;
    runtime::Shard& shard_;
    const security::AclSettings& settings_;
    AuditLog& audit_;
    std::array<Allowed, 64> allowed_;  ///< by the hash of the resource's name
    std::set<std::string> logged_;     ///< since `logged_since_`
    runtime::TimePoint logged_since_{};
};

}  // namespace moldau::api
