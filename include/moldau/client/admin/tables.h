#pragma once
// The state of the tables of topics. A table's writer stores it with the offsets of the table's group, from where
// brokers, commands and the console read it (docs/internals/formats/tables.md). On the session's shard.

#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <moldau/client/admin/problems.h>
#include <moldau/client/group_client.h>
#include <moldau/metadata/tables.h>

namespace moldau::client {

namespace table_state {
inline constexpr std::string_view starting = "starting";  ///< no writer has reported yet
inline constexpr std::string_view running = "running";
inline constexpr std::string_view failing = "failing";  ///< a later round may succeed by itself
inline constexpr std::string_view paused = "paused";    ///< an operator must act
inline constexpr std::string_view stalled = "stalled";  ///< the writer's report is overdue
inline constexpr std::string_view unknown = "unknown";  ///< the report cannot be read
}  // namespace table_state

struct TableReport {
    NodeId writer = no_node;
    Timestamp time = no_timestamp;
    std::string state{table_state::starting};
    std::string reason{};  ///< with the remedy, unless it is running
    std::string location{};
    std::string uuid{};                        ///< of the table that has the offsets
    std::map<std::int32_t, Offset> offsets{};  ///< the table has the records before them
    std::int64_t bad_records = 0;
    std::int64_t last_bad_records = 0;  ///< those since the last row with values
    std::int64_t inexact_records = 0;
    std::string last_bad_record{};  ///< its reason, without anything of its content
    std::int64_t skipped_offsets = 0;
    std::string last_gap{};
    bool has_diverged = false;            ///< the topic has lost records of the table; the offsets are then 0
    bool lacks_partition_column = false;  ///< moldau.table.partitioning is not in force
    bool has_tried_resuming = false;      ///< in the round of this report
};

/// Leaves out the offsets that no writer of this table has stored.
runtime::Task<Outcome<TableReport>> fetch_table_report(GroupClient& groups, metadata::Table table);
/// Requires: the report has an offset for partition 0.
runtime::Task<Outcome<>> store_table_report(GroupClient& groups, metadata::Table table, TableReport report);

struct TableStatus {
    /// The offsets that a log has and the table lacks.
    struct Lacking {
        Offset begin;
        Offset end;  ///< exclusive, and not before `begin`

        std::int64_t count() const { return end - begin; }
    };

    metadata::Table table;
    TableReport report;
    std::map<std::int32_t, Lacking> lacking{};  ///< by partition; empty if one has no leader

    std::optional<std::int64_t> lag() const;
};

/// Returns the table of `topic`, or those of all topics whose settings the user may see. Requires: the session's
/// metadata has these topics.
runtime::Task<Outcome<std::vector<TableStatus>>> fetch_tables(Session& session, std::optional<std::string> topic = {});
/// The same for those of `topics` that have one. `finds_hidden`: where the user may not see the settings, the last
/// report counts, even if the table is off now.
runtime::Task<Outcome<std::vector<TableStatus>>> fetch_tables_of(Session& session, std::set<std::string> topics,
                                                                 bool finds_hidden);
/// The same for tables whose settings are known, in their order.
runtime::Task<std::vector<TableStatus>> fetch_table_statuses(Session& session, std::vector<metadata::Table> settings);

std::vector<Problem> find_table_problems(const std::vector<TableStatus>& tables);
/// Returns one for each table that lacks deleted records or values, or whose state is unknown.
std::vector<Problem> find_table_notices(const std::vector<TableStatus>& tables);
/// Writes an object.
Json& write_table_status(Json& json, const TableStatus& status);

}  // namespace moldau::client
