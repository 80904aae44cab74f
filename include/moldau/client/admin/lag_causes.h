#pragma once
// The lag of groups in time, and its causes as sentences. The coordinator finds them (node/lag_causes.h). On the
// session's shard.

#include <map>
#include <string>
#include <vector>

#include <moldau/client/group_info.h>
#include <moldau/client/session.h>

namespace moldau::client {

struct LagCause {
    std::string kind;  ///< for programs
    std::string message;
    std::string remedy;
    TopicPartition partition;  ///< the one that has waited longest
    Offset offset;             ///< its first unread record
};

struct LagReport {
    std::map<TopicPartition, std::int64_t> lag_ms{};       ///< the age of the first unread record
    std::map<TopicPartition, std::int64_t> uncommitted{};  ///< the records of assigned partitions without a commit
    std::vector<LagCause> causes{};
};

/// Returns an empty report if the coordinator has none, as for a share group or with Apache Kafka.
runtime::Task<LagReport> fetch_lag_report(Session& session, const GroupInfo& group);

/// Likewise for up to 1,000 groups of one coordinator. Transactions are named only by their producer's id.
runtime::Task<std::map<std::string, LagReport>> fetch_lag_reports(Session& session, NodeId coordinator,
                                                                  std::vector<std::string> groups);

}  // namespace moldau::client
