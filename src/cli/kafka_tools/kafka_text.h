#pragma once
// Results in the form of Apache Kafka's tools, which scripts parse. Pure.

#include <string>
#include <vector>

#include <moldau/client/admin/configs.h>
#include <moldau/client/admin/lag.h>
#include <moldau/client/admin/reset.h>

#include "../commands.h"

namespace moldau::cli {

/// Returns "orders-0".
std::string kafka_name_of(const TopicPartition& name);
/// Returns "CONTROLLER://host:9093" for each listener, with `separator` between them.
std::string kafka_endpoints_text(const std::vector<raft::Endpoint>& listeners, std::string_view separator);

std::string kafka_topic_line(const std::string& name, const TopicInfo& topic, const std::vector<ConfigEntry>& configs);
std::string kafka_partition_line(const TopicPartition& name, const PartitionInfo& partition);

std::string kafka_configs_text(const ConfigDescribe& asked, const std::vector<ConfigEntry>& configs);
std::string kafka_altered_text(const ConfigEntity& entity);

/// `coordinator`: its id, followed by its address in parentheses.
std::string kafka_group_text(const GroupInfo& group, std::string_view coordinator, const std::vector<LagRow>& rows,
                             const GroupDescribe& asked);
std::string kafka_groups_text(const std::vector<ListedGroup>& groups, const GroupList& asked);
std::string kafka_reset_text(const std::string& group, const std::vector<ResetStep>& steps);

}  // namespace moldau::cli
