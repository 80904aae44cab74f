#pragma once
// Finds the protected topics for a plan. The controller itself has no dry run of a deletion. On the session's shard.

#include <map>
#include <string>
#include <vector>

#include <moldau/client/session.h>

namespace moldau::client {

/// Returns a failure for each protected topic, as far as the user may read the settings.
runtime::Task<std::map<std::string, Failure>> find_protected(Session& session, std::vector<std::string> topics);

}  // namespace moldau::client
