// How the flush scheduler uses the journal, and frees its space.

#include <algorithm>
#include <utility>

#include <moldau/base/assert.h>
#include <moldau/metrics/shard_metrics.h>
#include <moldau/storage/flush_scheduler.h>

namespace moldau::storage {
namespace {

/// More would take a slow disk from the journal, which producers wait for.
constexpr std::size_t max_admitted_upkeep = 2;
/// A journaled log postpones its checkpoint by up to so many checkpoint delays, a minute by default.
constexpr int max_postponed_delays = 12;
/// It does so only while it has fewer new bytes, which a start after a crash has to read.
constexpr std::uint64_t max_postponed_bytes = 128 << 10;
constexpr std::size_t max_reserved_bytes = 256 << 10;

}  // namespace

void FlushScheduler::use_journal(std::shared_ptr<Journal> journal) {
    journal_ = std::move(journal);
    journal_->subscribe(shard_, [this, alive = alive_](std::uint64_t generation) {
        if (*alive) on_journal_switch(generation);
    });
}

bool FlushScheduler::may_journal(const Log& log, const Entry& entry) const {
    return !entry.must_sync && !entry.checkpoint_due && can_journal(log) &&
           (entry.pin || pinning_.size() < config_.max_journaled_logs);
}

JournalToken FlushScheduler::draw_token(const Log& log, const Entry& entry) {
    if (!journal_ || entry.forgotten) return JournalToken::none;
    const std::uint64_t size = log.files().unflushed_bytes();
    const bool is_small = log.durable_end() < log.log_end() && size <= journal_->max_entry_bytes();
    return is_small || log.journal.has_entries() ? JournalToken{shard_.random().next()} : JournalToken::none;
}

// The submission follows the work that is queued on the shard, so that it covers the requests that have been read.
void FlushScheduler::schedule_submission() {
    if ((journal_queue_.empty() && staged_.logs.empty()) || std::exchange(has_scheduled_submission_, true)) return;
    shard_.post([this, alive = alive_] {
        if (*alive) submit_queued();
    });
}

bool FlushScheduler::stage(Log& log, Entry& entry, std::span<const ByteView> appended) {
    if (!may_journal(log, entry)) return false;
    // Submissions tend to be alike, and growing would copy the bytes again.
    if (staged_.logs.empty()) {
        staged_.entries.copied.reserve(std::min(last_submission_bytes_, max_reserved_bytes) * 9 / 8);
        staged_.logs.reserve(journal_queue_.size());
    }
    const std::optional<JournalFlush> flush = log.journal.begin_flush(staged_.entries, appended);
    if (!flush) return false;
    entry.queued = false;
    ++entry.running;
    staged_.appends += std::exchange(entry.awaited, 0);
    staged_.logs.push_back({&log, *flush, staged_.logs.empty() ? shard_.now() : staged_.logs.front().begun_at});
    return true;
}

void FlushScheduler::submit_queued() {
    has_scheduled_submission_ = false;
    auto next = journal_queue_.begin();
    for (; next != journal_queue_.end() && has_room_in_journal(); ++next) {
        Entry& entry = entries_[*next];
        MOLDAU_ASSERT(entry.queued);
        if (!stage(**next, entry, {})) queue_for_segments(**next, entry);
    }
    journal_queue_.erase(journal_queue_.begin(), next);
    start_queued();
    Staged staged = std::exchange(staged_, {});
    if (staged.logs.empty()) return;
    last_submission_bytes_ = staged.entries.copied.size();
    const std::size_t size = staged.entries.size();
    submitted_bytes_ += size;
    journal_->submit(std::move(staged.entries), staged.appends, shard_,
                     [this, alive = alive_, logs = std::move(staged.logs), size](const Result<Journal::Pin>& pin) {
                         if (*alive) on_journaled(logs, size, pin);
                     });
}

void FlushScheduler::on_journaled(const std::vector<JournaledLog>& logs, std::size_t size_bytes,
                                  const Result<Journal::Pin>& pin) {
    MOLDAU_ASSERT(submitted_bytes_ >= size_bytes);
    submitted_bytes_ -= size_bytes;
    metrics::ShardMetrics& metrics = shard_.metrics();
    const Result<> outcome = pin ? Result<>() : std::unexpected(pin.error());
    if (pin) {
        metrics.journal_flushes.add(logs.size());
        metrics.journal_bytes.add(size_bytes);
    } else {
        (is_shortage(pin.error()) ? metrics.journal_overflows : metrics.flush_failures).add(logs.size());
    }
    const runtime::TimePoint now = shard_.now();
    for (const auto& [log, flush, begun_at] : logs) {
        metrics.flushes.record(now - begun_at);
        log->finish_journal_flush(flush, outcome);
        Entry& entry = entries_[log];
        // The oldest pin stays, because it keeps all later entries of the log too.
        MOLDAU_ASSERT(!pin || !entry.pin || *entry.pin <= **pin);
        if (!pin) entry.must_sync = entry.again = true;
        if (pin && !entry.pin) {
            entry.pin = *pin;
            pinning_.emplace(log->name(), log);
        }
        conclude(*log, entry, true);
    }
    schedule_submission();
    start_queued();
}

// The results of earlier generations were posted before this call, so their pins are known here.
void FlushScheduler::on_journal_switch(std::uint64_t generation) {
    for (const auto& [name, log] : pinning_) {
        Entry& entry = entries_[log];
        MOLDAU_ASSERT(entry.pin);
        if (*entry.pin < generation) queue_upkeep(*log, entry);
    }
    start_queued();
}

// Retention and compaction wait for the checkpoint that follows a roll.
bool FlushScheduler::checkpoint_can_wait(const Log& log, const Entry& entry) const {
    return log.journal.has_entries() && !log.failure() && log.recovery_point() >= log.files().active_segment_base() &&
           log.bytes_since_checkpoint() < max_postponed_bytes &&
           (shard_.now() - std::min(entry.changed_at, shard_.now())) / max_postponed_delays < config_.checkpoint_delay;
}

void FlushScheduler::queue_upkeep(Log& log, Entry& entry) {
    if (entry.upkeep != Upkeep::none || entry.forgotten) return;
    entry.upkeep = Upkeep::queued;
    upkeep_queue_.push_back(&log);
}

void FlushScheduler::admit_upkeep() {
    while (!upkeep_queue_.empty() && admitted_upkeep_ < max_admitted_upkeep) {
        Log& log = *upkeep_queue_.front();
        upkeep_queue_.pop_front();
        Entry& entry = entries_[&log];
        MOLDAU_ASSERT(entry.upkeep == Upkeep::queued);
        entry.upkeep = Upkeep::admitted;
        ++admitted_upkeep_;
        entry.must_sync = true;
        // A busy journal changes its file several times a second. A sync of the segment frees it, and costs far less.
        const bool is_recent = shard_.now() - std::min(entry.changed_at, shard_.now()) < config_.checkpoint_delay / 2;
        entry.checkpoint_due = !is_recent && !checkpoint_can_wait(log, entry);
        if (!entry.checkpoint_due) note_change(log, entry);
        enqueue(log, entry);
    }
}

void FlushScheduler::end_upkeep(Entry& entry) {
    if (entry.upkeep == Upkeep::queued && !entry.forgotten) return;
    if (std::exchange(entry.upkeep, Upkeep::none) == Upkeep::admitted) --admitted_upkeep_;
}

void FlushScheduler::unpin(Log& log, Entry& entry) {
    if (std::exchange(entry.pin, nullptr)) pinning_.erase({log.name(), &log});
}

}  // namespace moldau::storage
