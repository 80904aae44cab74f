#include "acl_authorizer.h"

#include <algorithm>

#include <fmt/ranges.h>

#include <moldau/base/log.h>
#include <moldau/metadata/tables.h>
#include <moldau/metadata/topic_name.h>
#include <moldau/metrics/shard_metrics.h>

namespace moldau::api {
namespace {

constexpr std::size_t max_denial_lines_a_minute = 20;
constexpr std::size_t max_remembered_name_bytes = 256;

struct AclDecision {
    bool is_allowed;
    std::string_view reason;
    const metadata::Acl* acl = nullptr;  ///< in place of the reason
};

metadata::Access access_of(const net::Peer& peer, Operation operation, ResourceType type, std::string_view name) {
    return {peer.principal, peer.address.host, operation, type, name, peer.groups};
}

bool describes(Operation operation) {
    return operation == Operation::describe || operation == Operation::describe_configs;
}

AclDecision decide_access(const security::AclSettings& settings, const metadata::Image& image,
                          const metadata::Access& access) {
    if (!settings.is_enforced) return {true, "ACLs are off"};
    const auto is_super = [&settings](std::string_view principal) { return settings.super_users.contains(principal); };
    if (is_super(access.principal) || std::ranges::any_of(access.groups, is_super)) return {true, "super user"};
    if (image.metadata_version() == 0) return {false, "only super users have access until the ACLs are loaded"};
    const auto decide_instead = [&](Operation operation, ResourceType type, std::string_view name) {
        return decide_access(settings, image, {access.principal, access.host, operation, type, name, access.groups});
    };
    // A forged record there would delete local segments, or expose the objects of another topic.
    if (access.resource == ResourceType::topic && access.name == metadata::remote_metadata_topic) {
        const AclDecision as_node = decide_instead(Operation::cluster_action, ResourceType::cluster, cluster_resource);
        if (as_node.is_allowed) return as_node;
        if (!describes(access.operation) && access.operation != Operation::read)
            return {false, "changing this topic needs ClusterAction on the cluster"};
    }
    // Its offsets release a topic's records to retention, and a member would keep the table's writer out.
    const bool is_of_table =
        access.resource == ResourceType::group && access.name.starts_with(metadata::table_group_prefix);
    if (is_of_table) {
        for (const Operation right : {Operation::cluster_action, Operation::alter})
            if (const AclDecision as_admin = decide_instead(right, ResourceType::cluster, cluster_resource);
                as_admin.is_allowed)
                return as_admin;
        if (!describes(access.operation)) return {false, "changing a table's group needs Alter on the cluster"};
    }
    const metadata::AclVerdict verdict = image.acl_index.decide(access);
    const bool is_allowed = verdict.is_allowed(settings.allows_unprotected);
    if (is_of_table && access.operation == Operation::describe && !is_allowed && verdict.acl == nullptr)
        return decide_instead(Operation::describe, ResourceType::topic,
                              access.name.substr(metadata::table_group_prefix.size()));
    return {is_allowed, is_allowed ? "allow.everyone.if.no.acl.found" : "no ACL allows it", verdict.acl};
}

bool is_administrative(Operation operation) {
    using enum Operation;
    return operation == create || operation == remove || operation == alter || operation == alter_configs ||
           operation == create_tokens;
}

}  // namespace

bool AclAuthorizer::Allowed::covers(const std::shared_ptr<const metadata::Image>& current,
                                    const metadata::Access& access) const {
    const bool is_same_image = !image.owner_before(current) && !current.owner_before(image);
    return is_same_image && operation == access.operation && type == access.resource && name == access.name &&
           principal == access.principal && host == access.host && std::ranges::equal(groups, access.groups);
}

bool AclAuthorizer::allows(const net::Peer& peer, Operation operation, ResourceType type, std::string_view name) {
    const metadata::Access access = access_of(peer, operation, type, name);
    const auto& image = node_.view(shard_).image;
    Allowed& recent = allowed_[std::hash<std::string_view>{}(name) % allowed_.size()];
    if (recent.covers(image, access)) return true;
    const AclDecision decision = decide_access(settings_, *image, access);
    if (decision.is_allowed && !(audit_.is_enabled() && is_administrative(operation))) {
        if (decision.acl != nullptr && name.size() <= max_remembered_name_bytes)
            recent = {image, peer.principal, peer.address.host, operation, type, std::string(name), peer.groups};
        return true;
    }
    const std::string reason = decision.acl != nullptr ? decision.acl->to_string() : std::string(decision.reason);
    audit_.record(shard_, peer,
                  {.type = "authorization",
                   .result = decision.is_allowed ? "allowed" : "denied",
                   .operation = name_of(operation),
                   .resource_type = name_of(type),
                   .resource = name,
                   .reason = reason});
    if (!decision.is_allowed) log_denial(peer, access, reason);
    return decision.is_allowed;
}

bool AclAuthorizer::allows_quietly(const net::Peer& peer, Operation operation, ResourceType type,
                                   std::string_view name) {
    return decide_access(settings_, *node_.view(shard_).image, access_of(peer, operation, type, name)).is_allowed;
}

bool AclAuthorizer::allows_any(const net::Peer& peer, Operation operation, ResourceType type) {
    // No resource has this name, so it stands for those that only a wildcard covers.
    if (allows_quietly(peer, operation, type, "")) return true;
    return node_.view(shard_).image->acl_index.allows_any(access_of(peer, operation, type, ""));
}

Authorizer::Filter AclAuthorizer::filter(const net::Peer& peer, Operation operation, ResourceType type) {
    return [&settings = settings_, image = node_.view(shard_).image, &peer, operation, type](std::string_view name) {
        return decide_access(settings, *image, access_of(peer, operation, type, name)).is_allowed;
    };
}

void AclAuthorizer::log_denial(const net::Peer& peer, const metadata::Access& access, std::string_view reason) {
    shard_.metrics().denials.add();
    if (shard_.now() - logged_since_ > std::chrono::minutes(1)) {
        logged_.clear();
        logged_since_ = shard_.now();
    }
    if (logged_.size() == max_denial_lines_a_minute) return;
    std::string line = fmt::format("{} at {} is denied {} on {} '{:.300}': {}", peer.principal, peer.address.host,
                                   name_of(access.operation), name_of(access.resource), access.name, reason);
    if (!access.groups.empty())
        line += fmt::format("; it is in {:.300}", fmt::to_string(fmt::join(access.groups, ", ")));
    if (access.operation == Operation::cluster_action)
        line += peer.principal == "User:ANONYMOUS"
                    ? fmt::format(
                          "; if that is a node, listener {} needs a login by SASL or by certificate, whose user is "
                          "in super.users (docs/operating/security.md)",
                          peer.listener)
                    : fmt::format("; if that is a node, add {} to super.users on all nodes", peer.principal);
    if (logged_.insert(line).second) log::info("{}", line);
}

}  // namespace moldau::api
