#pragma once
// The driver of one Deliveries: loads it from the share coordinator, reads the log for it, stores its changes, and
// wakes waiting fetches. Owned by a SharePartitions; lives on the shard of its partition, for one leader epoch.

#include <atomic>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include <moldau/replication/partition.h>
#include <moldau/runtime/async.h>
#include <moldau/share/deliveries.h>
#include <moldau/share/ports.h>
#include <moldau/share/settings.h>

namespace moldau::share {

/// Notifies a fetch that one share partition may have records for it.
class RecordWaiter {
 public:
    /// `on_records` runs on `home`, at most once for each acquisition that found nothing.
    RecordWaiter(runtime::Shard& home, std::function<void()> on_records)
        : home_(home), on_records_(std::move(on_records)) {}

    /// The fetch has ended. On the home shard.
    void cancel() { is_cancelled_.store(true, std::memory_order_relaxed); }

 private:
    friend class SharePartition;
    bool is_cancelled() const { return is_cancelled_.load(std::memory_order_relaxed); }

    runtime::Shard& home_;
    const std::function<void()> on_records_;
    std::atomic<bool> is_cancelled_ = false;
    // On the partition's shard.
    bool is_queued_ = false;
    std::int64_t max_records_ = 0;
};

struct FetchDemand {
    Demand demand{};
    std::size_t max_bytes = 0;
    bool at_least_one = true;  ///< a first batch above max_bytes is sent all the same
};

struct Fetched {
    protocol::ErrorCode error = protocol::ErrorCode::none;
    std::vector<AcquiredRange> acquired{};
    /// Whole batches that contain the acquired records.
    std::shared_ptr<const runtime::File> file{};
    std::uint64_t position = 0;
    std::uint64_t size_bytes = 0;
};

/// All that the share partitions of a shard use.
struct ShareTools {
    runtime::Shard& shard;
    runtime::Disk& disk;
    StateStore& store;
    DeadLetterSink& dead_letters;
    runtime::Gate tasks;
    DeliveryCounters counters{};
    /// Removes a share partition from its owner's table.
    std::function<void(const ShareKey&)> forget{};
};

class SharePartition : public std::enable_shared_from_this<SharePartition> {
 public:
    using AckDone = std::move_only_function<void(AckResult)>;

    SharePartition(ShareTools& tools, ShareKey key, std::shared_ptr<replication::Partition> partition,
                   LeaderEpoch leader_epoch, ShareSettings settings);

    /// Loads the state in the background. Called once.
    void start();
    /// Ends it for good and calls ShareTools::forget. Unconfirmed acknowledgements get `reason`; fetches are woken.
    void drop(protocol::ErrorCode reason);

    bool belongs_to(const replication::Partition* partition, LeaderEpoch leader_epoch) const {
        return partition == partition_.get() && leader_epoch == leader_epoch_;
    }
    /// Whether nothing is lost if it is dropped and loaded again.
    bool is_at_rest() const;
    void set_settings(ShareSettings settings);

    /// Acquires records. If there are none, `waiter` is queued, unless it is null. Coordinator errors are not reported,
    /// because clients treat them as fatal: there are just no records meanwhile.
    runtime::Task<Fetched> fetch(FetchDemand demand, std::shared_ptr<RecordWaiter> waiter);

    /// Applies the acknowledgements, and calls `done` once all changes so far are stored. After REQUEST_TIMED_OUT they
    /// may still be stored. Requires: the batches pass check_ack_batches().
    void acknowledge(const MemberId& member, std::span<const AckBatch> batches, AckDone done);
    /// Releases the member's records, and calls `done` as acknowledge() does.
    void release(const MemberId& member, AckDone done);

    /// Asserts that deliveries, writes and waiting acknowledgements agree. For the simulator. Requires: not dropped.
    void check_invariants() const;

 private:
    enum class Phase : std::uint8_t { loading, failed, active, dropped };

    /// Waits until the write with this number is committed.
    struct Confirmation {
        std::uint64_t write;
        runtime::TimePoint deadline;
        AckDone done;
    };

    // share_partition.cpp
    void after_change();
    void confirm_when_stored(AckDone done);
    void queue(const std::shared_ptr<RecordWaiter>& waiter, std::int64_t max_records);
    /// Wakes as many fetches as `records` can satisfy, in the order of their arrival.
    void wake(std::int64_t records);
    void arm_timer();
    void tick();
    std::int64_t now_ms() const;
    std::string name() const;
    replication::Isolation isolation() const;
    /// Waits before the next attempt. Returns false if the share partition was dropped.
    runtime::Task<bool> back_off(runtime::Duration pause);

    // fetching.cpp
    /// Arms the log waiter and follows the log start. Returns the partition's error.
    protocol::ErrorCode watch_log();
    void on_log_change();
    /// Acquires from the records that were read from `from` on.
    Fetched acquire(const replication::ReadOutcome& outcome, Offset from, const FetchDemand& demand);
    std::int64_t available_records() const;
    bool is_paused() const;

    // storing.cpp
    runtime::Task<void> load(std::shared_ptr<SharePartition> self, runtime::Gate::Hold hold);
    runtime::Task<std::optional<Offset>> resolve_start();
    runtime::Task<void> write_changes(std::shared_ptr<SharePartition> self, runtime::Gate::Hold hold);
    /// Repeats the write until it is committed. Returns false if the share partition was dropped.
    runtime::Task<bool> write(Changes changes, Offset records_end);
    runtime::Task<bool> wait_until_durable(Offset end);

    // dead_letters.cpp
    runtime::Task<void> write_dead_letters(std::shared_ptr<SharePartition> self, runtime::Gate::Hold hold);
    runtime::Task<bool> send_letters(Bytes batch, std::int64_t count);

    ShareTools& tools_;
    const ShareKey key_;
    const std::shared_ptr<replication::Partition> partition_;
    const LeaderEpoch leader_epoch_;
    ShareSettings settings_;
    Phase phase_ = Phase::loading;
    protocol::ErrorCode failure_ = protocol::ErrorCode::none;  ///< for fetches, unless it is loading or active
    std::int32_t state_epoch_ = 0;
    std::optional<Deliveries> deliveries_;  ///< set once it is active

    std::uint64_t begun_writes_ = 0;
    std::uint64_t committed_writes_ = 0;
    bool is_writing_ = false;
    runtime::TimePoint write_begun_at_{};
    std::deque<Confirmation> confirmations_;  ///< in order of write and of deadline
    bool is_sending_letters_ = false;

    std::shared_ptr<replication::FetchWaiter> log_waiter_;
    std::deque<std::shared_ptr<RecordWaiter>> waiters_;
    std::size_t purge_waiters_at_ = 0;
    Offset unreadable_from_ = no_offset;  ///< the last read from here gave nothing, and the log has not changed since
    runtime::TimePoint wake_again_at_ = runtime::never;
    runtime::TimePoint drop_at_;  ///< unless it is used before

    runtime::Signal changed_;  ///< a write was committed, records became durable, or it was dropped
    runtime::TimerQueue::Id timer_;
};

}  // namespace moldau::share
