#pragma once
// The members and lags of all groups, with a few requests per broker rather than per group. On the console's shard.

#include <map>
#include <optional>
#include <string>

#include <moldau/client/group_client.h>

namespace moldau::console {

struct GroupSummary {
    client::ListedGroup listed;
    std::optional<std::size_t> members{};  ///< `nullopt` if the user may not describe the group
    /// By topic. `nullopt` if no partition of the topic has both an offset and an end.
    std::map<std::string, std::optional<double>> lags{};
    bool is_lag_partial = false;  ///< the end of a partition is not known
};

/// By id.
using GroupSummaries = std::map<std::string, GroupSummary>;

runtime::Task<client::Outcome<GroupSummaries>> survey_groups(client::Session& session);

}  // namespace moldau::console
