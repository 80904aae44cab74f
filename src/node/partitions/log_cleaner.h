#pragma once
// Compacts the logs of one directory in the background, the dirtiest first (storage/cleaning_job.h does
// the work, on the I/O pool, a slice at a time). Owned by the partition manager, on its shard.

#include <functional>
#include <list>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <moldau/node/view.h>
#include <moldau/runtime/world.h>
#include <moldau/storage/cleaning_job.h>
#include <moldau/storage/log_directory.h>

namespace moldau::node {

/// log.cleaner.*, as they are now.
struct CleanerSettings {
    bool enabled = true;
    runtime::Duration backoff = std::chrono::seconds(15);
    std::size_t threads = 1;              ///< compactions of the node at a time
    std::size_t map_bytes = 128UL << 20;  ///< of each
    double map_load = 0.9;
    double bytes_per_second = 0;  ///< read by each; not above 0: no bound
};

class LogCleaner;
/// A compaction that waits or works.
struct CleanerTurn {
    LogCleaner* cleaner;
    const replication::Partition* partition;
    runtime::TimePoint hangs_after{};
    std::uint64_t room_bytes = 0;  ///< that it may still take on the disk
    bool is_working = false;
    bool is_wanted_back = false;  ///< by LogCleaner::release()
};
/// The compactions of a node, in the order of their arrival. Only the first `CleanerSettings::threads` work, because
/// they take all of log.cleaner.dedupe.buffer.size and of log.cleaner.io.max.bytes.per.second.
using CleanerLine = std::list<CleanerTurn>;

class LogCleaner {
 public:
    /// log.cleaner.backoff.ms counts as this if it is shorter.
    static constexpr runtime::Duration shortest_backoff = std::chrono::milliseconds(10);
    /// More would occupy all threads for the disk.
    static constexpr std::size_t max_threads = 6;

    struct Ports {
        std::function<CleanerSettings()> settings;
        std::function<const PartitionTable&()> table;
        /// Removes files that nobody needs after a while.
        std::function<void(std::vector<std::string> paths, runtime::Duration delay)> remove_later;
    };

    LogCleaner(const runtime::World& world, runtime::Shard& shard, storage::LogDirectory& directory, CleanerLine& line,
               Ports ports);

    /// Until stop().
    runtime::Task<void> run(runtime::Gate::Hold hold);
    void stop();
    /// Completes once the partition, which is no longer in the table, is not worked on any more.
    runtime::Task<void> release(const replication::Partition& partition);

    using Key = std::pair<TopicId, PartitionIndex>;
    /// As release(), for one partition of the table, until resume().
    runtime::Task<void> suspend(const Key& key, const replication::Partition& partition) {
        suspended_ = key;
        return release(partition);
    }
    void resume() { suspended_.reset(); }

 private:
    struct Candidate {
        Key key;
        std::shared_ptr<replication::Partition> partition;
        storage::Cleanable what;
        std::string damage;  ///< why it cannot be looked at
    };
    struct Work;

    /// Returns the partition's place in the line, or null.
    CleanerTurn* find_turn(const replication::Partition& partition);
    /// Until there are `threads`.
    void add_workers(std::size_t threads);
    /// Compacts one log after the other, for as long as there is one.
    runtime::Task<void> run_worker();
    /// True when something was done.
    runtime::Task<bool> clean_dirtiest(CleanerSettings settings);
    runtime::Task<std::vector<Candidate>> collect();
    /// Returns false if this cleaner stops first. Requires: it is in the line.
    runtime::Task<bool> await_turn(CleanerTurn& turn, std::size_t threads);
    runtime::Task<bool> clean(Candidate candidate, CleanerSettings settings, CleanerTurn& turn);
    runtime::Task<bool> carry_out(Work& work);
    /// False where it is to be left.
    runtime::Task<Result<bool>> rewrite(Work& work);
    runtime::Task<Result<bool>> put_in_place(Work& work);
    runtime::Task<void> pause(Work& work, std::uint64_t bytes_read);
    runtime::Task<void> remove_retired(Work& work);
    runtime::Task<bool> may_wait(const Work& work, runtime::TimePoint until);
    static void tell_of_shortage(const Work& work, const Error& error);
    runtime::Task<bool> give_up(Work& work, Error error);
    void set_aside(const Candidate& candidate, std::string_view why);

    template <class F>
    auto on_shard(replication::Partition& partition, F f)
        -> runtime::Task<std::invoke_result_t<F&, replication::Partition&>> {
        return runtime::call_on(shard_, partition.shard(), [&partition, f]() mutable { return f(partition); });
    }
    template <class F>
    auto on_disk(F f) {
        return runtime::run_blocking(world_.disk, shard_, std::move(f));
    }

    runtime::World world_;
    runtime::Shard& shard_;
    storage::LogDirectory& directory_;
    CleanerLine& line_;
    Ports ports_;
    std::size_t workers_ = 0;
    std::set<Key> uncleanable_;                            ///< until the next start
    std::optional<Key> suspended_;
    bool told_of_room_ = false;
    bool stopping_ = false;
    runtime::Signal changed_;
};

}  // namespace moldau::node
