#pragma once
// Faults of several steps, such as the replacement of a volume. Each call runs the simulation until its incidents are
// over or a promise is broken. Owned by the scenario.

#include <functional>
#include <string>

#include "cluster_faults.h"
#include "deployment.h"
#include "metadata_history.h"
#include "workload/session.h"

namespace moldau::sim {

/// Once nothing fails any more: sessions end, logs are recovered and copied, clients finish their work.
inline constexpr auto time_to_recover = std::chrono::minutes(5);
inline constexpr std::uint64_t most_events_of_cluster = 20'000'000;

class Incidents {
 public:
    struct Parts {
        const Features& features;
        Network& network;
        Deployment& deployment;
        ClusterFaults& faults;
        Workload& workload;
        /// Runs a client on a new machine.
        std::function<void(const std::function<runtime::Task<>(const runtime::World&)>&)> add_client;
        /// Adds producers for some seconds, because the first ones may have finished.
        std::function<void()> add_load;
    };

    explicit Incidents(Parts parts);

    /// Causes, one at a time, the incidents whose promises hold only while nothing else fails.
    void run_alone();
    /// Runs for at least `time` and replaces volumes, while other faults happen.
    void run_among_faults(Duration time);
    /// Checks that the metadata log stops growing, apart from NoOp records.
    void await_quiet_metadata();
    /// Checks that all nodes come to serve, agree on the metadata and have all replicas in sync.
    void await_whole(std::string_view when);

 private:
    /// Returns an empty text once the awaited state is reached.
    using Problem = std::function<std::string()>;

    void block_fetches();
    void exhaust_connections();
    void build_metadata_backlog();
    void restore_undeclared_copy();
    void replace_volume();
    void hang_disk();
    void fail_disk_alone();
    void fail_disk_among_faults();
    /// Makes the second disk of a broker fail under load.
    SimNode& fail_disk();
    void repair_or_replace_disk(SimNode& node);
    /// Returns how a partition suffers from a failed disk of `node` that does not hold its last replica.
    std::string find_needless_outage(const SimNode& node) const;
    void replace_during_full_stop(SimNode& victim, const SimDisk::Content& content);
    void start_with_volume(SimNode& node, const SimDisk::Content& content);
    SimDisk::Content take_copy(SimNode& node);
    /// Ends the process, which stays down until it is released.
    void take_down(SimNode& node, bool orderly);
    /// Returns why the others have not moved on from a node that is down since the metadata log ended at `end`.
    std::string find_dependence(const SimNode& absent, std::int64_t end) const;
    /// Prefers the active controller.
    SimNode& draw_victim();

    /// Returns whether the cluster was whole for a second before `deadline`.
    bool becomes_whole(TimePoint deadline);
    void await(std::string_view what, const Problem& problem);
    void pass(Duration time);
    bool has_failed() const { return !parts_.workload.model.violation().empty(); }

    Parts parts_;
    Simulation& simulation_;
    Deployment& deployment_;
    SimRandom random_;
    MetadataHistory history_;
    TimePoint next_history_check_{};
    bool holds_connections_ = false;
    unsigned backlogs_written_ = 0;
};

}  // namespace moldau::sim
