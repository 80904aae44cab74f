#pragma once
// Lists, adds and removes ACLs. On the session's shard.

#include <optional>
#include <set>
#include <vector>

#include <moldau/client/session.h>
#include <moldau/metadata/acl.h>

namespace moldau::client {

/// A change may succeed in part.
struct AclChanges {
    std::vector<metadata::Acl> done{};
    std::optional<Failure> failure{};
};

/// Returns the ACLs that match one of the filters.
runtime::Task<Outcome<std::set<metadata::Acl>>> fetch_acls(Session& session, std::vector<metadata::AclFilter> filters);

runtime::Task<AclChanges> add_acls(Session& session, std::vector<metadata::Acl> acls);

/// Fails with FailureKind::not_found if no ACL matches.
runtime::Task<AclChanges> remove_acls(Session& session, std::vector<metadata::AclFilter> filters);

/// Returns whether one of the calls above has failed because the cluster has no authorizer.
bool are_acls_off(const Failure& failure);

/// Returns the filter that matches only `acl`.
metadata::AclFilter exact_filter(const metadata::Acl& acl);

}  // namespace moldau::client
