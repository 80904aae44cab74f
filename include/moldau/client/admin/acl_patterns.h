#pragma once
// Recognises ACLs whose names were meant as regular expressions or wildcards, which ACLs do not have. Pure.

#include <set>
#include <string>
#include <vector>

#include <moldau/client/namespaces.h>
#include <moldau/metadata/acl.h>

namespace moldau::client {

/// Returns one warning for each such name: what it matches, and the spelling that was probably meant.
std::set<std::string> pattern_warnings(const std::vector<metadata::Acl>& acls);

}  // namespace moldau::client
