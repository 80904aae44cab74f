#pragma once
// Makes the logs of one shard durable. A flush serves everything appended since the last began (group commit). Small
// flushes of all logs share a sync of the journal, and those of one log may overlap. Others sync their segments,
// several logs at once. Records that nobody waits for follow within seconds. Owned by the node, one a shard, on that
// shard; outlives no log that it was given: forget() it first.

#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <set>
#include <vector>

#include <moldau/runtime/async.h>
#include <moldau/storage/journal.h>
#include <moldau/storage/log.h>

namespace moldau::storage {

struct FlushConfig {
    std::size_t max_in_flight = 16;                                ///< logs that sync their segments at once
    runtime::Duration unwaited_delay = std::chrono::seconds(2);    ///< until records that nobody waits for are flushed
    runtime::Duration checkpoint_delay = std::chrono::seconds(5);  ///< until a changed log's recovery point follows
    std::size_t max_journaled_logs = SIZE_MAX;  ///< each keeps a file open until its segment is synced
};

class FlushScheduler {
 public:
    /// A log's durable end rose, or its device failed (Log::failure()).
    using Notify = std::function<void(Log&)>;

    FlushScheduler(runtime::Disk& disk, runtime::Shard& shard, FlushConfig config, Notify notify);
    ~FlushScheduler();
    FlushScheduler(const FlushScheduler&) = delete;
    FlushScheduler& operator=(const FlushScheduler&) = delete;

    /// Without a journal every flush syncs segments. Call it before the first flush, from any thread.
    void use_journal(std::shared_ptr<Journal> journal);
    bool has_journal() const { return journal_ != nullptr; }
    /// Returns whether the log's next flush can use the journal.
    bool can_journal(const Log& log) const { return journal_ && log.journal.can_flush(journal_->max_entry_bytes()); }
    bool has_slow_journal() const { return journal_ && journal_->is_slow(); }

    /// Someone waits for the log's end to become durable: begins now, or as soon as the flush in flight ends.
    /// `appended`: the batches that the log has just taken, from which the journal can copy.
    void flush_now(Log& log, std::span<const ByteView> appended = {});

    /// The log was appended to and nobody waits.
    void flush_later(Log& log);

    /// Completes once no flush of the log is in flight and its segments hold all that it has in the journal. Nothing is
    /// begun for it any more, and it may be closed. Requires: a coroutine of this shard.
    runtime::Task<void> forget(Log& log);

    /// Returns the number of logs that sync their segments now.
    std::size_t in_flight() const { return in_flight_; }

 private:
    /// Work on a journaled log that nobody waits for. Few logs do it at once, and the others go on meanwhile.
    enum class Upkeep : std::uint8_t { none, queued, admitted };

    struct Entry {
        std::size_t running = 0;  // several only by the journal
        bool queued = false;  // in queue_ or journal_queue_
        bool again = false;   // asked for while running
        std::size_t awaited = 0;  // calls of flush_now() since the last flush began
        bool forgotten = false;
        bool checkpoint_due = false;
        bool must_sync = false;  // the next flush may not use the journal
        Upkeep upkeep = Upkeep::none;
        Journal::Pin pin;                 // of its oldest journal entry whose segment is not synced
        runtime::TimePoint begun_at{};    // the FlushJob in flight
        runtime::TimePoint changed_at = runtime::never;  // first since the last checkpoint
        runtime::TimePoint checkpoint_at = runtime::never;
        runtime::TimePoint flush_at = runtime::never;
    };
    struct JournaledLog {
        Log* log;
        JournalFlush flush;
        runtime::TimePoint begun_at;
    };

    struct Staged {
        JournalEntries entries;
        std::size_t appends = 0;
        std::vector<JournaledLog> logs;
    };

    void enqueue(Log& log, Entry& entry);
    /// For a flush that cannot use the journal now. It follows the log's flushes in flight.
    void queue_for_segments(Log& log, Entry& entry);
    void start_queued();
    void start(Log& log, Entry& entry);
    void finished(Log& log, FlushJob job, Result<FlushOutcome> outcome);
    /// Ends a flush of either kind. `is_complete`: false if it has to be repeated later.
    void conclude(Log& log, Entry& entry, bool is_complete);
    void arm();
    void on_timer();
    void note_change(Log& log, Entry& entry);

    // journal/journal_flushes.cpp
    bool may_journal(const Log& log, const Entry& entry) const;
    /// Returns the token for a flush that syncs segments: `none` for a log whose flushes are too large for the journal.
    JournalToken draw_token(const Log& log, const Entry& entry);
    bool has_room_in_journal() const {
        return submitted_bytes_ + staged_.entries.size() <= journal_->max_pending_bytes();
    }
    /// Begins a flush that goes with the next submission. Returns false if the journal cannot take it.
    bool stage(Log& log, Entry& entry, std::span<const ByteView> appended);
    void schedule_submission();
    void submit_queued();
    void on_journaled(const std::vector<JournaledLog>& logs, std::size_t size_bytes, const Result<Journal::Pin>& pin);
    void on_journal_switch(std::uint64_t generation);
    bool checkpoint_can_wait(const Log& log, const Entry& entry) const;
    void queue_upkeep(Log& log, Entry& entry);
    void admit_upkeep();
    void end_upkeep(Entry& entry);
    void unpin(Log& log, Entry& entry);

    runtime::Disk& disk_;
    runtime::Shard& shard_;
    FlushConfig config_;
    Notify notify_;
    std::map<Log*, Entry> entries_;                                                 // looked up, never walked
    std::list<Log*> queue_;                                                         // in the order of asking
    std::set<std::pair<runtime::TimePoint, std::pair<TopicPartition, Log*>>> due_;  // by time, then name
    std::size_t in_flight_ = 0;
    runtime::TimerQueue::Id timer_;
    runtime::TimePoint timer_at_ = runtime::never;
    runtime::Signal settled_;
    std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);

    std::shared_ptr<Journal> journal_;
    std::vector<Log*> journal_queue_;
    Staged staged_;
    std::size_t last_submission_bytes_ = 0;
    bool has_scheduled_submission_ = false;
    std::size_t submitted_bytes_ = 0;                    // not durable yet
    std::set<std::pair<TopicPartition, Log*>> pinning_;  // the logs with a pin
    std::vector<Journal::Pin> abandoned_pins_;           // of forgotten logs that could not be synced
    std::list<Log*> upkeep_queue_;
    std::size_t admitted_upkeep_ = 0;
};

}  // namespace moldau::storage
