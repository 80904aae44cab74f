#pragma once
// The members and lags of all groups, with a few requests per broker rather than per group. On the console's shard.

#include <map>
#include <optional>
#include <string>

#include <moldau/client/admin/lag_causes.h>
#include <moldau/client/group_client.h>

namespace moldau::console {

struct GroupSummary {
    client::ListedGroup listed;
    std::optional<std::size_t> members{};  ///< `nullopt` if the user may not describe the group
    /// By topic. `nullopt` if no partition of the topic has both an offset and an end.
    std::map<std::string, std::optional<double>> lags{};
    bool is_lag_partial = false;      ///< the end of a partition is not known
    bool has_invalid_offset = false;  ///< before a log's start, or beyond its end
    std::string cause{};              ///< the kind of the most urgent one
    std::optional<std::int64_t> lag_ms{};
};

/// By id.
using GroupSummaries = std::map<std::string, GroupSummary>;

runtime::Task<client::Outcome<GroupSummaries>> survey_groups(client::Session& session);

/// Adds the causes, the lag in time and the partitions without a commit, for the 2,000 groups with the largest lag.
runtime::Task<void> add_lag_reports(client::Session& session, GroupSummaries& groups);

}  // namespace moldau::console
