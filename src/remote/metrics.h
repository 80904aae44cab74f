#pragma once
// The metrics of tiered storage. Pure.

#include <map>
#include <string>

#include <moldau/backup/writer.h>

#include "log/tiered_log.h"

namespace moldau::remote {

using LogReports = std::map<storage::TopicPartition, LogReport>;

std::string backup_failure_metric(runtime::Duration failing_for);
std::string remote_metrics(const LogReports& logs, const BucketTraffic& traffic, std::size_t cache_bytes,
                           std::uint64_t deleted_bytes, runtime::Duration backup_failing_for,
                           const backup::RoundReport& backup, bool is_locked_out);

}  // namespace moldau::remote
