#pragma once
// The clients and the operator of two mirrored clusters with one topic. They use Moldau's own client library.

#include <array>
#include <optional>
#include <string>

#include <moldau/client/net_connector.h>
#include <moldau/client/session.h>
#include <moldau/runtime/world.h>

#include "history.h"
#include "workload/model.h"
#include "world/simulation.h"

namespace moldau::sim {

inline constexpr const char* mirrored_topic_name = "orders";
inline constexpr const char* mirrored_group = "readers";

/// What all of them share. Outlives them.
struct MirrorWorld {
    Simulation& simulation;
    Model& model;  ///< only for broken promises
    std::array<std::vector<runtime::Endpoint>, 2> brokers;
    MirrorHistory history{};

    unsigned source = 0;                   ///< the site that clients use
    std::array<std::size_t, 2> tenures{};  ///< the latest of each site
    std::int32_t partitions = 0;           ///< 0 until the topic exists
    /// Whether all leaders of the other site are known to reject writes.
    bool is_copy_read_only = false;
    std::uint64_t changes = 0;  ///< of `is_copy_read_only`
    bool is_reader_stopped = false;
    bool is_reading = false;
    /// By site: partitions and offsets of commits that have failed, and may still arrive.
    std::array<std::set<std::pair<std::int32_t, std::int64_t>>, 2> unanswered_commits{};
    bool are_faults_over = false;
    bool are_writers_stopped = false;
    unsigned busy_writers = 0;
    std::uint64_t next_value = 0;
    std::uint64_t operations = 0;
    std::string operator_state{};  ///< for the report of a run that hangs
    bool has_converged = false;    ///< the copy has all records of the source

    // The end: what each site shows.
    std::array<std::vector<PartitionValues>, 2> committed{};
    std::array<std::map<std::int32_t, std::int64_t>, 2> group_offsets{};
    bool is_done = false;
};

/// A client's sessions with both sites. Lives until its machine ends.
class Sites {
 public:
    Sites(const MirrorWorld& mirror, const runtime::World& world);
    client::Session& operator[](unsigned site) { return *sessions_.at(site); }

 private:
    client::NetConnector connector_;
    std::array<std::unique_ptr<client::Session>, 2> sessions_;
};

runtime::Task<> rest(runtime::Shard& shard, SimRandom& random, Duration longest);

struct Page {
    PartitionValues values;
    Offset next;  ///< the log start if `from` is out of range
    Offset end;   ///< the high watermark
};
runtime::Task<client::Outcome<Page>> read_page(client::Session& session, std::int32_t partition, Offset from,
                                               bool reads_committed);

/// Writes to the source with producer ids that it has used in the other cluster too.
runtime::Task<> write_idempotently(MirrorWorld& mirror, runtime::World world, unsigned number);
runtime::Task<> write_transactions(MirrorWorld& mirror, runtime::World world, unsigned number);
/// Writes to the other site, which must reject that unless it has been promoted.
runtime::Task<> write_to_copy(MirrorWorld& mirror, runtime::World world);
/// Reads at the source, and commits its group's offsets.
runtime::Task<> read_as_group(MirrorWorld& mirror, runtime::World world);
/// Checks that the group's offsets at a read-only copy never pass its records.
runtime::Task<> watch_copied_offsets(MirrorWorld& mirror, runtime::World world);
/// Sets the mirrors up and runs random operations until the faults end. Then lets the copy catch up, and waits for
/// `may_promote` before it promotes the copy and reads both sites.
runtime::Task<> operate_mirrors(MirrorWorld& mirror, runtime::World world, const bool& may_promote);
/// Is the only client. Writes, runs drills and handovers until the faults end, and checks both sites after each.
runtime::Task<> run_drills(MirrorWorld& mirror, runtime::World world);

}  // namespace moldau::sim
