#pragma once
// How long topics keep their records, in a few words. On the session's shard.

#include <map>
#include <string>
#include <vector>

#include <moldau/client/admin/configs.h>

namespace moldau::client {

/// Returns "7d", "7d or 10GiB a partition", "compacted" or "forever"; "" if the settings are missing.
std::string retention_text(const std::vector<ConfigEntry>& configs);

/// Returns retention_text() by topic, as far as the user may read the settings.
runtime::Task<std::map<std::string, std::string>> fetch_retentions(Session& session, std::vector<std::string> topics);

}  // namespace moldau::client
