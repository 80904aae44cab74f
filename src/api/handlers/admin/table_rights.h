#pragma once
// A table copies a topic's records out of the cluster, so its settings also need Read on the topic. The table of
// a former topic may be another team's, so only an administrator resumes it.

#include <algorithm>
#include <string_view>

#include <moldau/metadata/tables.h>

#include "handlers.h"

namespace moldau::api {

inline constexpr std::string_view tables_need_read =
    "moldau.table.mode and moldau.table.name need Read on the topic, because a table copies its records. "
    "moldau.table.resume needs Alter on the cluster.";

/// Turning a table off needs no Read.
bool may_set_table_keys(const Call& call, std::string_view topic, const auto& configs) {
    const auto copies_records = [](const auto& config) {
        if (config.name.view() != metadata::table_mode_key) return config.name.view() == metadata::table_name_key;
        return config.value && config.value->view() != "off";
    };
    const auto resumes = [](const auto& config) { return config.name.view() == metadata::table_resume_key; };
    if (std::ranges::any_of(configs, resumes) &&
        !call.allows(Operation::alter, ResourceType::cluster, cluster_resource))
        return false;
    return std::ranges::none_of(configs, copies_records) || call.allows(Operation::read, ResourceType::topic, topic);
}

}  // namespace moldau::api
