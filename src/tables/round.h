#pragma once
// One round of a table: loads it, copies the new records, commits them, and stores a report. On the thread of the
// tables. Workers convert the records and call the catalog.

#include <atomic>
#include <memory>
#include <optional>
#include <set>

#include <moldau/client/admin/tables.h>
#include <moldau/registry/registry.h>
#include <moldau/tables/tables.h>

#include "converter.h"

namespace moldau::tables {

/// Uploaded files whose commit has failed. The next round commits them instead of uploading new ones.
struct PendingCommit {
    std::unique_ptr<lake::TableWriter> writer;  ///< null if there are none
    lake::Progress progress{};
};

/// The wait for schemas that are not registered yet. One wait serves all records that exist when it begins.
struct SchemaWait {
    std::optional<runtime::TimePoint> since{};
    Offsets ends{};        ///< of the partitions at that time
    Offsets waited_for{};  ///< the ends of the last wait that is over
};

struct RoundOrder {
    metadata::Table table;
    NodeId broker;
    bool only_reports = false;
    std::optional<Error> obstacle{};  ///< to report, instead of using the catalog
    PendingCommit pending{};
    /// Set while another table waits for its round, or once this broker no longer writes this one.
    std::shared_ptr<const std::atomic<bool>> should_yield;
    SchemaWait schema_wait{};
};

struct RoundResult {
    client::TableReport report{};
    PendingCommit pending{};
    SchemaWait schema_wait{};
    bool has_committed = false;  ///< the report lacks that commit
    bool has_more = false;       ///< the round has not reached the ends
    std::int64_t copied_offsets = 0;
    std::uint64_t written_bytes = 0;
};

class Round;

/// Runs the rounds of all tables of a broker. Made, used and stopped on its shard.
class Rounds {
 public:
    Rounds(runtime::Shard& shard, const node::NodeOptions& node, runtime::Transport& local, const Options& options);

    runtime::Task<RoundResult> run(RoundOrder order);
    /// Lets the rounds in progress and all later ones end soon.
    runtime::Task<void> stop();

 private:
    friend class Round;

    registry::Directory& schemas();

    runtime::Shard& shard_;
    const Options& options_;
    const node::NodeOptions& node_;
    runtime::Transport& local_;
    std::unique_ptr<registry::Directory> schemas_;  ///< null until a record has a schema
    std::vector<Round*> running_;
    std::atomic<bool> is_stopped_ = false;  ///< workers read it
};

}  // namespace moldau::tables
