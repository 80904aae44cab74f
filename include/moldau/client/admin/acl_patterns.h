#pragma once
// Recognises ACLs that do not match what their author meant. Brokers store them without complaint. Pure.

#include <set>
#include <string>
#include <vector>

#include <moldau/base/result.h>
#include <moldau/client/namespaces.h>
#include <moldau/metadata/acl.h>

namespace moldau::client {

/// Fails unless `host` is "*", an address or a range.
Result<> check_acl_host(const std::string& host);

/// Returns whether the ACL is for topics, and its name is a list or a pattern that no topic can match.
bool names_impossible_topic(const metadata::Acl& acl);

/// Returns one warning for each name that looks like a regular expression or a wildcard: what it matches, and the
/// spelling that was probably meant.
std::set<std::string> pattern_warnings(const std::vector<metadata::Acl>& acls);

}  // namespace moldau::client
