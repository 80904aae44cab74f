#include "log_cleaner.h"

#include <algorithm>
#include <chrono>
#include <iterator>

#include <moldau/base/log.h>
#include <moldau/metrics/shard_metrics.h>
#include <moldau/runtime/by_shard.h>

namespace moldau::node {
namespace {

using replication::Partition;
using runtime::Task;
using storage::CleaningJob;

/// After which what is half done is tried again that found no room or descriptors.
constexpr runtime::Duration shortage_interval = std::chrono::seconds(1);
constexpr std::size_t slice_bytes = 4UL << 20;
constexpr std::size_t least_slice_bytes = 64UL << 10;
/// After a step of this length the compactions of other directories no longer wait.
constexpr runtime::Duration longest_step = std::chrono::seconds(10);

}  // namespace

/// One log's cleaning. The job is shared with what runs on the I/O pool.
struct LogCleaner::Work {
    Candidate candidate;
    CleanerSettings settings;
    CleanerTurn& turn;
    std::shared_ptr<CleaningJob> job;

    Partition& partition() const { return *candidate.partition; }
    const storage::TopicPartition& name() const { return partition().log().name(); }
};

LogCleaner::LogCleaner(const runtime::World& world, runtime::Shard& shard, storage::LogDirectory& directory,
                       CleanerLine& line, Ports ports)
    : world_(world), shard_(shard), directory_(directory), line_(line), ports_(std::move(ports)), changed_(shard) {}

void LogCleaner::stop() {
    stopping_ = true;
    changed_.notify_all();
}

CleanerTurn* LogCleaner::find_turn(const Partition& partition) {
    const auto turn = std::ranges::find(line_, &partition, &CleanerTurn::partition);
    return turn == line_.end() ? nullptr : &*turn;
}

Task<void> LogCleaner::release(const Partition& partition) {
    for (CleanerTurn* turn = find_turn(partition); turn != nullptr && turn->is_working; turn = find_turn(partition)) {
        turn->is_wanted_back = true;
        changed_.notify_all();
        co_await changed_.wait();
    }
}

Task<void> LogCleaner::run(runtime::Gate::Hold /*hold*/) {
    while (!stopping_) {
        const auto next = runtime::after(shard_.now(), std::max(ports_.settings().backoff, shortest_backoff));
        while (!stopping_ && shard_.now() < next) co_await changed_.wait(next);
        if (!stopping_) add_workers(ports_.settings().threads);
    }
    while (workers_ > 0) co_await changed_.wait();
}

void LogCleaner::add_workers(std::size_t threads) {
    for (std::size_t count = workers_; count < threads; ++count) {
        ++workers_;
        runtime::spawn(shard_, run_worker());
    }
}

Task<void> LogCleaner::run_worker() {
    for (bool busy = true; busy && !stopping_;) {
        const CleanerSettings settings = ports_.settings();
        busy = settings.enabled && workers_ <= settings.threads && !directory_.is_offline();
        if (busy) busy = co_await clean_dirtiest(settings);
    }
    --workers_;
    changed_.notify_all();
}

Task<bool> LogCleaner::clean_dirtiest(CleanerSettings settings) {
    std::vector<Candidate> candidates = co_await collect();
    for (const Candidate& each : candidates)
        if (!each.damage.empty()) set_aside(each, each.damage);
    std::erase_if(candidates, [this](const Candidate& each) {
        return !each.damage.empty() || find_turn(*each.partition) != nullptr;
    });
    const auto dirtiest =
        std::ranges::max_element(candidates, {}, [](const Candidate& candidate) { return candidate.what.dirty_ratio; });
    if (stopping_ || dirtiest == candidates.end()) co_return false;
    const auto turn = line_.insert(line_.end(), {.cleaner = this, .partition = dirtiest->partition.get()});
    bool progressed = false;
    if (co_await await_turn(*turn, settings.threads)) progressed = co_await clean(*dirtiest, settings, *turn);
    line_.erase(turn);
    changed_.notify_all();
    for (const CleanerTurn& other : line_) other.cleaner->changed_.notify_all();
    co_return progressed;
}

// A disk that has failed or hangs may never finish the call of its cleaner. The turns of the same directory still count
// then, so that such calls do not take all threads.
Task<bool> LogCleaner::await_turn(CleanerTurn& turn, std::size_t threads) {
    const auto counts = [this](const CleanerTurn& each) {
        return each.cleaner == this || (!each.cleaner->directory_.is_offline() && shard_.now() < each.hangs_after);
    };
    for (;;) {
        turn.hangs_after = runtime::after(shard_.now(), longest_step);
        const auto own = std::ranges::find(line_, turn.partition, &CleanerTurn::partition);
        if (stopping_ || std::cmp_less(std::count_if(line_.begin(), own, counts), threads)) break;
        co_await changed_.wait(runtime::after(shard_.now(), shortage_interval));
    }
    co_return !stopping_ && !directory_.is_offline();
}

Task<std::vector<LogCleaner::Candidate>> LogCleaner::collect() {
    std::vector<Candidate> all;
    for (const auto& [key, partition] : ports_.table())
        if (!uncleanable_.contains(key) && key != suspended_) all.push_back({key, partition, {}, {}});
    const auto keep_due = [](std::vector<Candidate> of_shard) {
        std::erase_if(of_shard, [](Candidate& each) {
            auto found = each.partition->upkeep.find_cleanable();
            if (!found && !is_shortage(found.error())) {
                each.damage = found.error().message;
                return false;
            }
            if (!found || !*found) return true;
            each.what = **found;
            return false;
        });
        return of_shard;
    };
    auto found = co_await runtime::by_shard(
        shard_, {"looking for logs to compact", std::chrono::microseconds(2)}, std::move(all),
        [](const Candidate& each) -> runtime::Shard& { return each.partition->shard(); }, keep_due);
    std::vector<Candidate> due;
    for (std::vector<Candidate>& some : found) std::ranges::move(some, std::back_inserter(due));
    co_return due;
}

void LogCleaner::set_aside(const Candidate& candidate, std::string_view why) {
    // What has left the table meanwhile may well be gone.
    if (ports_.table().find(candidate.key) == nullptr || !uncleanable_.insert(candidate.key).second) return;
    const storage::TopicPartition& name = candidate.partition->log().name();
    log::error("{}-{} is not compacted any more until the next start: {}", name.topic, name.partition, why);
}

Task<bool> LogCleaner::clean(Candidate candidate, CleanerSettings settings, CleanerTurn& turn) {
    const auto* there = ports_.table().find(candidate.key);
    if (there == nullptr || *there != candidate.partition || candidate.key == suspended_) co_return false;
    std::uint64_t promised_bytes = 0;
    for (const CleanerTurn& other : line_) promised_bytes += other.cleaner == this ? other.room_bytes : 0;
    if (!directory_.has_room(false, promised_bytes + candidate.what.room_bytes)) {
        if (promised_bytes == 0 && !std::exchange(told_of_room_, true))
            log::warn(
                "{}: compaction waits for room: {} bytes for the next segment are needed; free space on this disk",
                directory_.path(), candidate.what.room_bytes);
        co_return false;
    }
    told_of_room_ = false;
    turn.is_working = true;
    turn.room_bytes = candidate.what.room_bytes;
    Work work{.candidate = std::move(candidate), .settings = settings, .turn = turn, .job = nullptr};
    storage::CleaningOptions options{.now = shard_.clock().wall_time(),
                                     .map_bytes = settings.map_bytes,
                                     .map_load = settings.map_load,
                                     .slice_bytes = slice_bytes,
                                     .hash_secret = {shard_.random().next(), shard_.random().next()}};
    if (settings.bytes_per_second > 0 && settings.bytes_per_second < slice_bytes)
        options.slice_bytes = std::max(least_slice_bytes, static_cast<std::size_t>(settings.bytes_per_second));
    work.job = co_await on_shard(work.partition(), [options](Partition& partition) {
        const auto what = partition.upkeep.find_cleanable();  // it may have changed since it was looked at
        return what && *what
                   ? std::shared_ptr<CleaningJob>(partition.upkeep.compaction().begin_cleaning(**what, options))
                   : nullptr;
    });
    if (!work.job) co_return false;
    co_return co_await carry_out(work);
}

Task<bool> LogCleaner::carry_out(Work& work) {
    const runtime::TimePoint begun = shard_.now();
    Result<bool> done = co_await rewrite(work);
    metrics::ShardMetrics& metrics = shard_.metrics();
    metrics.compaction_time.add(shard_.now() - begun);
    metrics.compaction_read_bytes.add(work.job->bytes_read());
    metrics.compaction_written_bytes.add(work.job->bytes_written());
    if (done && *done) metrics.compactions.add();
    bool progressed = done && *done;
    if (!done) progressed = co_await give_up(work, std::move(done).error());
    co_await remove_retired(work);
    co_return progressed;
}

Task<void> LogCleaner::remove_retired(Work& work) {
    const auto delay = co_await on_shard(work.partition(), [](Partition& partition) {
        return runtime::duration_of_ms(partition.log().config().file_delete_delay_ms);
    });
    if (auto retired = work.job->take_retired(); !retired.empty()) ports_.remove_later(std::move(retired), delay);
}

Task<Result<bool>> LogCleaner::rewrite(Work& work) {
    const auto job = work.job;
    for (;;) {
        if (stopping_ || work.turn.is_wanted_back || directory_.is_offline()) {
            static_cast<void>(co_await on_disk([job] { return job->discard(); }));
            co_return false;
        }
        work.turn.hangs_after = runtime::after(shard_.now(), longest_step);
        const std::uint64_t read_before = job->bytes_read();
        const std::uint64_t written_before = job->bytes_written();
        const auto step = co_await on_disk([job] { return job->run(); });
        if (job->bytes_written() > written_before) directory_.note_appended(job->bytes_written() - written_before);
        if (!step) co_return std::unexpected(step.error());
        if (*step == CleaningJob::Step::done) break;
        if (*step == CleaningJob::Step::replace) {
            const Result<bool> replaced = co_await put_in_place(work);
            if (!replaced || !*replaced) co_return replaced;
        }
        co_await pause(work, job->bytes_read() - read_before);
    }
    co_await on_shard(work.partition(),
                      [job](Partition& partition) { partition.upkeep.compaction().finish_cleaning(*job); });
    log::info("{}-{} is compacted up to offset {}: {} bytes have become {}", work.name().topic, work.name().partition,
              job->cleaned_end(), job->bytes_replaced(), job->bytes_written());
    co_return true;
}

// False where it was not to be.
Task<Result<bool>> LogCleaner::put_in_place(Work& work) {
    const auto job = work.job;
    Partition& partition = work.partition();
    if (!co_await on_shard(partition,
                           [job](Partition& there) { return there.upkeep.compaction().begin_replacement(*job); })) {
        if (auto gone = co_await on_disk([job] { return job->discard(); }); !gone)
            co_return std::unexpected(gone.error());
        co_return false;
    }
    const auto staged = co_await on_disk([job] { return job->stage(); });
    if (!staged) co_return std::unexpected(staged.error());
    co_await on_shard(partition, [job](Partition& there) { there.upkeep.compaction().adopt_replacement(*job); });
    for (bool told = false;;) {
        const auto retired = co_await on_disk([job] { return job->retire(); });
        const auto finished = co_await on_shard(partition, [job, retired](Partition& there) {
            return there.upkeep.compaction().finish_replacement(*job, retired);
        });
        if (finished) break;
        if (!is_shortage(finished.error())) co_return fail(Errc::io, finished.error().message);
        if (!std::exchange(told, true)) tell_of_shortage(work, finished.error());
        co_await remove_retired(work);  // a start needs them no more, and they may be the room
        if (co_await may_wait(work, runtime::after(shard_.now(), shortage_interval))) continue;
        co_await on_shard(partition,
                          [job](Partition& there) { there.upkeep.compaction().leave_replacement(*job); });
        co_return false;
    }
    const auto settled = co_await on_disk([job] { return job->settle(); });
    // The names are in order, as far as this life sees; where they are not after a crash, a start puts them so.
    if (!settled && !is_shortage(settled.error())) co_return std::unexpected(settled.error());
    co_return true;
}

Task<void> LogCleaner::pause(Work& work, std::uint64_t bytes_read) {
    const double rate = work.settings.bytes_per_second;
    if (!(rate > 0)) co_return;
    const double seconds = std::min(static_cast<double>(bytes_read) / rate, 3600.0);
    const auto until = runtime::after(
        shard_.now(), std::chrono::duration_cast<runtime::Duration>(std::chrono::duration<double>(seconds)));
    co_await may_wait(work, until);
}

// False where what is worked on is to be left before.
Task<bool> LogCleaner::may_wait(const Work& work, runtime::TimePoint until) {
    while (!stopping_ && !work.turn.is_wanted_back && shard_.now() < until) co_await changed_.wait(until);
    co_return !stopping_ && !work.turn.is_wanted_back;
}

void LogCleaner::tell_of_shortage(const Work& work, const Error& error) {
    log::warn("compaction of {}-{} waits: {}", work.name().topic, work.name().partition, error.message);
}

// True when others are to be looked at right away.
Task<bool> LogCleaner::give_up(Work& work, Error error) {
    const auto job = work.job;
    if (error.code == Errc::io) {
        directory_.set_offline(error);
        co_await on_shard(work.partition(), [](Partition& there) {
            if (there.log().failure()) there.on_durable();
        });
        co_return false;
    }
    if (is_shortage(error)) tell_of_shortage(work, error);
    auto discarded = co_await on_disk([job] { return job->discard(); });
    while (!discarded && is_shortage(discarded.error())) {
        if (!co_await may_wait(work, runtime::after(shard_.now(), shortage_interval))) break;
        discarded = co_await on_disk([job] { return job->discard(); });
    }
    if (!discarded && discarded.error().code == Errc::io) directory_.set_offline(discarded.error());
    const bool is_current = co_await on_shard(work.partition(), [job, whole = discarded.has_value()](Partition& there) {
        // What could not be discarded would be completed by a start: nothing may change beneath it.
        if (whole) there.upkeep.compaction().abandon_replacement();
        return there.upkeep.compaction().is_current(*job);
    });
    if (is_shortage(error)) co_return false;
    if (is_current) set_aside(work.candidate, error.message);
    co_return true;
}

}  // namespace moldau::node
