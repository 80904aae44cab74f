#include <algorithm>

#include <moldau/base/assert.h>
#include <moldau/base/log.h>
#include <moldau/metrics/shard_metrics.h>
#include <moldau/storage/flush_scheduler.h>

namespace moldau::storage {

FlushScheduler::FlushScheduler(runtime::Disk& disk, runtime::Shard& shard, FlushConfig config, Notify notify)
    : disk_(disk), shard_(shard), config_(config), notify_(std::move(notify)), settled_(shard) {}

FlushScheduler::~FlushScheduler() {
    *alive_ = false;
    shard_.timers().cancel(timer_);
}

void FlushScheduler::flush_now(Log& log, std::span<const ByteView> appended) {
    Entry& entry = entries_[&log];
    if (entry.forgotten) return;
    ++entry.awaited;
    note_change(log, entry);
    // The bytes are gone by the time of the submission.
    if (journal_ && !entry.queued && log.journal.would_read_back(appended) && has_room_in_journal() &&
        stage(log, entry, appended))
        return schedule_submission();
    enqueue(log, entry);
    start_queued();
}

void FlushScheduler::flush_later(Log& log) {
    Entry& entry = entries_[&log];
    if (entry.forgotten) return;
    note_change(log, entry);
    if (entry.flush_at != runtime::never) return;
    entry.flush_at = runtime::after(shard_.now(), config_.unwaited_delay);
    due_.insert({entry.flush_at, {log.name(), &log}});
    arm();
}

void FlushScheduler::note_change(Log& log, Entry& entry) {
    if (entry.changed_at == runtime::never) entry.changed_at = shard_.now();
    if (entry.checkpoint_at != runtime::never) return;
    entry.checkpoint_at = runtime::after(shard_.now(), config_.checkpoint_delay);
    due_.insert({entry.checkpoint_at, {log.name(), &log}});
    arm();
}

void FlushScheduler::enqueue(Log& log, Entry& entry) {
    if (entry.queued) return;
    if (!may_journal(log, entry)) return queue_for_segments(log, entry);
    entry.queued = true;
    journal_queue_.push_back(&log);
    schedule_submission();
}

void FlushScheduler::queue_for_segments(Log& log, Entry& entry) {
    entry.again = entry.running > 0;
    entry.queued = !entry.again;
    if (entry.queued) queue_.push_back(&log);
}

void FlushScheduler::start_queued() {
    for (admit_upkeep(); !queue_.empty() && in_flight_ < config_.max_in_flight; admit_upkeep()) {
        Log& log = *queue_.front();
        queue_.pop_front();
        Entry& entry = entries_[&log];
        entry.queued = false;
        start(log, entry);
    }
}

void FlushScheduler::start(Log& log, Entry& entry) {
    MOLDAU_ASSERT(entry.running == 0 && !entry.queued);
    entry.awaited = 0;
    const bool checkpoint = std::exchange(entry.checkpoint_due, false) && log.needs_checkpoint();
    const bool frees_journal = (std::exchange(entry.must_sync, false) || entry.forgotten) && entry.pin;
    if (!checkpoint && !frees_journal && !log.needs_flush()) return end_upkeep(entry);
    if (checkpoint) entry.changed_at = runtime::never;
    auto begun = log.begin_flush(checkpoint ? FlushKind::checkpoint : FlushKind::data, draw_token(log, entry));
    if (!begun) {
        end_upkeep(entry);
        // On the shard's next turn, as all notifications come.
        shard_.post([this, alive = alive_, &log] {
            if (*alive && entries_.contains(&log)) notify_(log);
        });
        if (!log.failure()) flush_later(log);
        return;
    }
    ++entry.running;
    entry.begun_at = shard_.now();
    ++in_flight_;
    FlushJob job = std::move(*begun);
    if (runtime::File* file = job.only_file()) {
        file->async_sync(shard_, [this, alive = alive_, &log, job = std::move(job)](Result<> synced) mutable {
            if (!*alive) return;
            finished(log, std::move(job), synced ? Result<FlushOutcome>{} : std::unexpected(std::move(synced).error()));
        });
        return;
    }
    runtime::post_sync(disk_, [this, &disk = disk_, &home = shard_, alive = alive_, &log,
                               job = std::move(job)]() mutable {
        Result<FlushOutcome> outcome = job.run(disk);
        home.post([this, alive = std::move(alive), &log, job = std::move(job), outcome = std::move(outcome)]() mutable {
            if (*alive) finished(log, std::move(job), std::move(outcome));
        });
    });
}

void FlushScheduler::finished(Log& log, FlushJob job, Result<FlushOutcome> outcome) {
    const bool complete = outcome && outcome->complete;
    log.finish_flush(std::move(job), outcome);
    Entry& entry = entries_[&log];
    MOLDAU_ASSERT(in_flight_ > 0);
    --in_flight_;
    shard_.metrics().flushes.record(shard_.now() - entry.begun_at);
    if (!outcome) shard_.metrics().flush_failures.add();
    if (!log.failure()) unpin(log, entry);
    // A log that was admitted during this flush has its turn next.
    if (!entry.must_sync) end_upkeep(entry);
    conclude(log, entry, complete);
    start_queued();
}

void FlushScheduler::conclude(Log& log, Entry& entry, bool is_complete) {
    MOLDAU_ASSERT(entry.running > 0);
    --entry.running;
    const bool again = std::exchange(entry.again, false);
    if (entry.forgotten) {
        settled_.notify_all();
    } else {
        if (!log.failure() && again) enqueue(log, entry);
        // A checkpoint that found no room, or more that was appended meanwhile.
        if (!log.failure() && log.needs_checkpoint()) note_change(log, entry);
        if (!log.failure() && (!is_complete || log.has_unsynced_truncation())) flush_later(log);
        notify_(log);
    }
}

void FlushScheduler::arm() {
    const runtime::TimePoint next = due_.empty() ? runtime::never : due_.begin()->first;
    if (next >= timer_at_) return;
    shard_.timers().cancel(timer_);
    timer_at_ = next;
    timer_ = shard_.timers().add(next, [this] { on_timer(); });
}

void FlushScheduler::on_timer() {
    timer_at_ = runtime::never;
    const runtime::TimePoint now = shard_.now();
    while (!due_.empty() && due_.begin()->first <= now) {
        Log& log = *due_.begin()->second.second;
        due_.erase(due_.begin());
        Entry& entry = entries_[&log];
        if (entry.checkpoint_at <= now) {
            entry.checkpoint_at = runtime::never;
            if (checkpoint_can_wait(log, entry)) {
                note_change(log, entry);
            } else if (log.journal.has_entries()) {
                queue_upkeep(log, entry);
            } else {
                entry.checkpoint_due = true;
            }
        }
        const bool is_flush_due = entry.flush_at <= now;
        if (is_flush_due) entry.flush_at = runtime::never;
        if (is_flush_due || entry.checkpoint_due) enqueue(log, entry);
    }
    start_queued();
    arm();
}

runtime::Task<void> FlushScheduler::forget(Log& log) {
    const auto found = entries_.find(&log);
    if (found == entries_.end()) co_return;
    Entry& entry = found->second;
    entry.forgotten = true;
    log.write_gathered();
    if (std::exchange(entry.queued, false) && std::erase(journal_queue_, &log) == 0) queue_.remove(&log);
    if (entry.upkeep == Upkeep::queued) upkeep_queue_.remove(&log);
    end_upkeep(entry);
    due_.erase({entry.flush_at, {log.name(), &log}});
    due_.erase({entry.checkpoint_at, {log.name(), &log}});
    while (entries_.contains(&log) && entries_[&log].running > 0) static_cast<void>(co_await settled_.wait());
    if (!entries_.contains(&log)) co_return;
    if (entries_[&log].pin && !log.failure()) start(log, entries_[&log]);
    while (entries_.contains(&log) && entries_[&log].running > 0) static_cast<void>(co_await settled_.wait());
    if (Entry& last = entries_[&log]; last.pin) {
        if (!log.failure()) log::warn("{} cannot be synced; the journal stays full until a restart", log.directory());
        abandoned_pins_.push_back(last.pin);
        unpin(log, last);
    }
    entries_.erase(&log);
    start_queued();
}

}  // namespace moldau::storage
