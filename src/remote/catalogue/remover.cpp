#include "catalogue/remover.h"

#include <algorithm>
#include <iterator>

#include <moldau/base/assert.h>
#include <moldau/base/log.h>
#include <moldau/base/plural.h>
#include <moldau/runtime/all.h>
#include <moldau/runtime/backoff.h>

namespace moldau::remote {

using runtime::Task;
using tiering::SegmentPtr;

namespace {

constexpr std::size_t removals_in_batch = 256;
/// Readers use the same threads.
constexpr std::size_t removals_at_once = 8;
constexpr runtime::Duration first_removal_backoff = std::chrono::milliseconds(500);
/// Finding nothing costs three requests for each segment of a batch.
constexpr int rounds_after_finding_nothing = 10;
/// Of a temporary file, and between two searches for such files.
constexpr std::chrono::hours temporary_lifetime(24);

}  // namespace

Remover::Remover(runtime::Shard& shard, Feed& feed, StoreCheck& store_check, Bucket& bucket, runtime::Duration interval,
                 std::int64_t delay_ms)
    : shard_(shard), feed_(feed), store_check_(store_check), bucket_(bucket), interval_(interval), delay_ms_(delay_ms) {
    scheduler_.spawn(run());
    scheduler_.spawn(tidy_daily());
}

void Remover::set_delay(std::int64_t delay_ms) {
    if (std::exchange(delay_ms_, delay_ms) != delay_ms) wake();
}

std::uint64_t Remover::pending_bytes() const {
    std::uint64_t bytes = 0;
    for (const tiering::Deletions* deletions : feed_.deletions(true)) bytes += deletions->size_bytes();
    return bytes;
}

std::vector<Remover::Batch> Remover::due_batches() const {
    std::vector<Batch> batches;
    const backup::GuardedClock::Reading time = feed_.read_clock();
    if (!time.is_trusted || bucket_.is_locked_out()) return batches;
    for (const tiering::Deletions* deletions : feed_.deletions(true))
        if (Batch due = deletions->due(time.earliest, delay_ms_, removals_in_batch); !due.empty())
            batches.push_back(std::move(due));
    return batches;
}

Task<void> Remover::run() {
    std::string problem;
    for (runtime::Backoff backoff(first_removal_backoff); !scheduler_.is_stopped();) {
        const std::int64_t delay_ms = delay_ms_;
        std::vector<Batch> batches = due_batches();
        Result<> outcome;
        if (batches.empty()) other_generation_ = {};
        if (!batches.empty()) outcome = co_await confirm_sole_generation();
        if (!outcome) batches.clear();
        const auto finds_nothing = [&outcome] { return !outcome && outcome.error().code == Errc::not_found; };
        for (const Batch& batch : batches) {
            if (scheduler_.is_stopped() || delay_ms_ != delay_ms || finds_nothing()) break;
            Result<> finished = co_await finish(batch);
            if (!finished) outcome = std::move(finished);
        }
        if (scheduler_.is_stopped()) break;
        if (outcome) {
            problem.clear();
            backoff.reset();
            if (batches.empty()) co_await changed_.wait(runtime::after(shard_.now(), interval_));
            continue;
        }
        if (outcome.error().code != Errc::would_block &&
            std::exchange(problem, outcome.error().message) != outcome.error().message)
            log::warn("the objects of deleted segments stay for now: {}", problem);
        const runtime::Duration pause = backoff.next(interval_);
        for (int round = finds_nothing() ? rounds_after_finding_nothing : 1; round > 0 && !scheduler_.is_stopped();
             --round)
            co_await scheduler_.wait(runtime::after(shard_.now(), pause));
    }
}

Task<void> Remover::tidy_daily() {
    while (!scheduler_.is_stopped()) {
        // The search visits every file of the store, and would slow down the reading of the catalogue at a start.
        const bool was_loaded = feed_.is_loaded();
        co_await scheduler_.wait(runtime::after(shard_.now(), interval_));
        if (scheduler_.is_stopped() || !was_loaded || !feed_.leads_first_partition() || bucket_.is_locked_out())
            continue;
        const Timestamp limit = shard_.clock().wall_time() - temporary_lifetime / std::chrono::milliseconds(1);
        const Result<std::size_t> count = co_await bucket_.remove_temporary(shard_, limit);
        if (scheduler_.is_stopped()) break;
        if (!count) log::warn("old temporary files may stay in the store: {}", count.error().message);
        if (count && *count > 0)
            log::info("removed {} of killed writers from the store", counted(*count, "temporary file"));
        co_await scheduler_.wait(shard_.now() + temporary_lifetime);
    }
}

Task<Result<>> Remover::confirm_sole_generation() {
    MOLDAU_CO_TRY(other, co_await bucket_.find_other_generation(shard_, feed_.owner()));
    other_generation_ = other.value_or(TopicId());
    if (!other) co_return Result<>();
    co_return fail(Errc::invalid, fmt::format("another generation of this cluster may need them. Once nobody needs "
                                              "that generation, run 'moldau remote forget {} --config FILE'",
                                              *other));
}

Task<Result<>> Remover::finish(const Batch& batch) {
    Result<> outcome = co_await confirm_store(batch);
    if (!outcome) co_return outcome;
    std::size_t next = 0;
    Batch removed;
    std::vector<Task<Result<>>> removals;
    while (removals.size() < std::min(removals_at_once, batch.size()))
        removals.push_back(remove_objects(batch, next, removed));
    const std::vector<Result<>> outcomes = co_await runtime::all(shard_, std::move(removals));
    if (!removed.empty()) outcome = co_await feed_.record_all(removed, tiering::SegmentState::delete_finished);
    for (const Result<>& each : outcomes)
        if (!each) outcome = each;
    co_return outcome;
}

// The objects of the batch are gone too if a predecessor has removed them and could not commit that.
Task<Result<>> Remover::confirm_store(const Batch& batch) {
    if (std::ranges::none_of(batch, &tiering::RemoteSegment::was_finished)) co_return Result<>();
    Batch witnesses = batch;
    for (const tiering::Deletions* deletions : feed_.deletions(false))
        if (!deletions->segments().empty()) witnesses.push_back(*deletions->segments().rbegin());
    std::ranges::move(feed_.newest_copies(copies_that_identify_store), std::back_inserter(witnesses));
    MOLDAU_CO_TRY(is_right, co_await store_check_.has_any_of(std::move(witnesses)));
    if (is_right) co_return Result<>();
    co_return fail(Errc::not_found,
                   "this broker finds none of the cluster's copies, so it may see another store or an empty mount "
                   "point. If they are gone already, the deletion is finished after the cluster's next copy");
}

Task<Result<>> Remover::remove_objects(const Batch& batch, std::size_t& next, Batch& removed) {
    while (next < batch.size()) {
        const SegmentPtr& segment = batch[next++];
        MOLDAU_ASSERT(segment->state == tiering::SegmentState::delete_started);
        if (Result<> outcome = co_await bucket_.remove(shard_, *segment); !outcome) co_return outcome;
        removed.push_back(segment);
    }
    co_return Result<>();
}

Task<void> Remover::close() {
    changed_.notify_all();
    co_await scheduler_.join();
}

}  // namespace moldau::remote
