#include "log/tiered_log.h"

#include <algorithm>

#include <moldau/base/assert.h>
#include <moldau/base/log.h>
#include <moldau/runtime/backoff.h>

namespace moldau::remote {

using runtime::Task;
using storage::Tiering;
using tiering::SegmentPtr;
using tiering::SegmentState;

namespace {

/// Copying gets a turn after so many.
constexpr std::size_t max_confirmations_in_round = 32;
/// Each reads a file on the shard.
constexpr std::size_t max_expiries_in_round = 256;
constexpr runtime::Duration first_round_backoff = std::chrono::milliseconds(500);
/// For a follower's catalogue to reach the copy that its leader has named.
constexpr runtime::Duration catalogue_timeout = std::chrono::seconds(5);

}  // namespace

void TieredLog::close() {
    is_closed_ = true;
    due_.notify_all();
    changed_.notify_all();
    tools_.upload_ended.notify_all();
}

void TieredLog::take(const CopiesSnapshot& snapshot) {
    if (snapshot.version <= snapshot_.version) return;
    if (!snapshot_.copies || (is_active() && partition_->is_adopting())) {
        is_due_ = true;
        due_.notify_all();
    }
    snapshot_ = snapshot;
    copies_end_ = Offset(0);
    if (snapshot_.copies)
        for (const SegmentPtr& segment : snapshot_.copies->segments) copies_end_ = std::max(copies_end_, segment->end);
    notify();
}

void TieredLog::on_settings() {
    if (!is_active() || !std::exchange(was_tiered_, is_tiered()) || is_tiered()) return;
    is_due_ = true;
    due_.notify_all();
}

void TieredLog::notify() {
    changed_.notify_all();
    if (is_active()) partition_->tiering.on_remote_change();
}

const tiering::Chain& TieredLog::chain_up_to(Offset end, tiering::Agreement agreement, CachedChain& cached) {
    MOLDAU_ASSERT(snapshot_.copies != nullptr);
    end = std::min(end, copies_end_);
    const std::tuple inputs(snapshot_.version, log().log_start(), end, log().truncations());
    if (std::exchange(cached.inputs, inputs) != inputs)
        cached.chain = tiering::chain_of(*snapshot_.copies, {log().epochs(), log().log_start(), end}, agreement);
    return cached.chain;
}

const tiering::Chain& TieredLog::readable_chain() {
    return chain_up_to(log().log_end(), tiering::Agreement::prefix, readable_);
}

const tiering::Chain& TieredLog::committed_chain() {
    return chain_up_to(committed_end(), tiering::Agreement::whole, committed_);
}

std::optional<Offset> TieredLog::find_gap() {
    const Offset start =
        tiering::start_after_deletions(*snapshot_.copies, readable_chain(), log().log_start(), log().local_start());
    const Offset end = tiering::covered_end(readable_chain(), start);
    return end < log().local_start() ? std::optional(end) : std::nullopt;
}

void TieredLog::follow_deletions() {
    if (!partition_->led_epoch() || snapshot_.copies->deleted_end <= log().log_start()) return;
    partition_->tiering.raise_log_start(
        tiering::start_after_deletions(*snapshot_.copies, readable_chain(), log().log_start(), log().local_start()));
}

std::optional<Offset> TieredLog::copied_end() {
    if (!snapshot_.copies) return std::nullopt;
    return tiering::covered_end(committed_chain(), log().local_start());
}

Task<void> TieredLog::run([[maybe_unused]] std::shared_ptr<TieredLog> self, [[maybe_unused]] runtime::Gate::Hold hold) {
    for (runtime::Backoff backoff(first_round_backoff); !is_closed_;) {
        is_due_ = false;
        Result<bool> has_more = false;
        if (is_active()) has_more = co_await work();
        if (is_closed_) break;
        note_outcome(has_more);
        const bool backs_off = !has_more || unknown_since_;
        runtime::Duration interval = tools_.settings.task_interval;
        // A restore waits for a new leader, too.
        if (is_active() && partition_->is_adopting()) interval = std::min(interval, first_round_backoff);
        if (!backs_off) backoff.reset();
        const runtime::Duration pause = backs_off ? backoff.next(interval) : interval;
        if (is_due_ || has_more.value_or(false)) {
            co_await runtime::yield(tools_.shard);
        } else {
            co_await due_.wait(runtime::after(tools_.shard.now(), pause));
        }
    }
    // Nobody else knows that these objects may have come after the deletion of their copy or topic.
    for (const Attempt& attempt : attempts_)
        if (!attempt.may_be_finished) static_cast<void>(co_await tools_.bucket.remove(tools_.shard, *attempt.segment));
}

// A step that fails does not hold up the others: deletions may work while uploads do not.
Task<Result<bool>> TieredLog::work() {
    const auto is_loaded = [this] { return is_active() && snapshot_.copies; };
    const auto has_remote_part = [&] { return is_loaded() && storage::has_remote_part(log().config().tiering); };
    Result<bool> outcome = false;
    const auto add = [&outcome](Result<bool> step) {
        if (outcome) outcome = step ? Result<bool>(*step || *outcome) : std::move(step);
    };
    if (const auto epoch = partition_->led_epoch();
        epoch && !is_tiered() && !has_ended() && !partition_->is_adopting()) {
        add(co_await end_tiering(*epoch));
        if (!is_active()) co_return outcome;
    } else {
        unknown_since_.reset();
        ending_problem_.clear();
    }
    if (!snapshot_.copies && storage::has_remote_part(log().config().tiering))
        co_return fail(Errc::would_block, "__remote_log_metadata is not read yet");
    if (partition_->is_adopting()) {
        if (!is_loaded() || !is_tiered()) co_return false;
        co_return co_await adopt_copies();
    }
    if (const Result<> extended = is_tiered() ? partition_->tiering.extend_first_epoch() : Result<>(); !extended)
        add(std::unexpected(extended.error()));
    if (const Result<> rolled = is_copying() ? roll_if_idle() : Result<>(); !rolled)
        add(std::unexpected(rolled.error()));
    if (const auto epoch = partition_->led_epoch()) {
        if (has_remote_part()) apply_retention();
        if (is_loaded()) add(co_await delete_obsolete(*epoch));
        if (is_copying() && partition_->led_epoch()) add(co_await copy_or_expire());
    }
    if (!is_copying() || !partition_->led_epoch()) copy_failing_since_.reset();
    add(co_await replace_damaged());
    if (const Result<> settled = co_await settle_attempts(); !settled) add(std::unexpected(settled.error()));
    if (is_loaded() && is_tiered()) add(co_await release_copied());
    if (const auto gap = has_remote_part() ? find_gap() : std::nullopt;
        gap && std::exchange(reported_gap_, *gap) != *gap)
        log::error("{}", missing(*gap).error().message);
    co_return outcome;
}

void TieredLog::note_outcome(const Result<bool>& outcome) {
    if (outcome) {
        failing_since_.reset();
        problem_.clear();
        return;
    }
    failing_since_ = failing_since_.value_or(tools_.shard.now());
    // Leaders change and catalogues load all the time.
    const bool is_expected =
        outcome.error().code == Errc::would_block && tools_.shard.now() - *failing_since_ < std::chrono::minutes(1);
    if (!is_expected && std::exchange(problem_, outcome.error().message) != outcome.error().message)
        tools_.warn(fmt::format("{}-{}: tiering waits: {}", log().name().topic, key_.second, problem_));
}

// A restore finishes the copies in the order of their offsets, and they all belong to one history.
Task<Result<bool>> TieredLog::adopt_copies() {
    const std::optional<LeaderEpoch> epoch = partition_->led_epoch();
    Offset start(INT64_MAX);
    SegmentPtr last;
    for (const SegmentPtr& segment : snapshot_.copies->segments) {
        if (segment->state != SegmentState::copy_finished || segment->epochs.empty()) continue;
        start = std::min(start, segment->epochs.front().start_offset);
        if (!last || segment->end > last->end) last = segment;
    }
    if (!epoch || !last || last->end <= log().log_end()) co_return false;
    MOLDAU_CO_TRY(state, co_await tools_.bucket.load_state(tools_.shard, *last));
    static_cast<void>(state.epochs.truncate_from_start(start));
    MOLDAU_CO_CHECK(co_await partition_->tiering.restart_at(std::move(state), *epoch));
    log::info("{}-{}: the offsets {} to {} are restored from remote storage", last->name.topic, key_.second, start,
              last->end - 1);
    co_return true;
}

Result<> TieredLog::roll_if_idle() {
    MOLDAU_TRY(is_due, log().tiering.is_idle_for_too_long(tools_.shard.clock().wall_time()));
    return is_due ? partition_->tiering.roll() : Result<>();
}

void TieredLog::apply_retention() {
    follow_deletions();
    const storage::LogConfig& config = log().config();
    const tiering::Chain& chain = committed_chain();
    if (!config.cleanup_delete || chain.empty()) return;
    const tiering::RetentionRule rule{config.retention_ms, config.retention_bytes, config.held_from()};
    const Offset start =
        tiering::expired_end(chain, log().files().bytes_from(chain.back().end), rule, tools_.shard.clock().wall_time());
    if (start <= log().log_start()) return;
    log::info("{}-{}: remote retention deletes the offsets {} to {} (retention.ms={}, retention.bytes={})",
              log().name().topic, key_.second, log().log_start(), start - 1, config.retention_ms,
              config.retention_bytes);
    partition_->tiering.raise_log_start(start);
}

// An expired segment is still copied, because only a copy can be restored during the delay of deletions. So a short
// failure, or a backlog, gives up none.
Task<Result<bool>> TieredLog::copy_or_expire() {
    Result<bool> copied = co_await copy_next(std::nullopt);
    if (copied) {
        copy_failing_since_.reset();
        co_return copied;
    }
    copy_failing_since_ = copy_failing_since_.value_or(tools_.shard.now());
    const bool has_lasted = (tools_.shard.now() - *copy_failing_since_) / 2 >= tools_.settings.task_interval;
    if (has_lasted && is_copying() && partition_->led_epoch()) expire_uncopied();
    co_return copied;
}

void TieredLog::expire_uncopied() {
    MOLDAU_ASSERT(is_copying() && partition_->led_epoch());
    const storage::LogConfig& config = log().config();
    Offset start = log().log_start();
    // Older records in remote storage must expire first.
    if (!config.cleanup_delete || start < log().local_start()) return;
    const tiering::RetentionRule rule{config.retention_ms, config.retention_bytes, config.held_from()};
    const Timestamp now = tools_.shard.clock().wall_time();
    for (std::size_t count = 0; count < max_expiries_in_round; ++count) {
        const auto segment = partition_->tiering.export_segment(start);
        if (!segment || !*segment) break;
        const Offset end = (*segment)->state.end;
        if (!rule.has_expired((*segment)->max_timestamp, end, log().files().bytes_from(end), now)) break;
        start = end;
    }
    if (start <= log().log_start()) return;
    tools_.warn(
        fmt::format("{}-{}: retention deletes the offsets {} to {}, which could not be copied to remote storage "
                    "(retention.ms={}, retention.bytes={})",
                    log().name().topic, key_.second, log().log_start(), start - 1, rule.ms, rule.bytes));
    partition_->tiering.raise_log_start(start);
}

Task<Result<bool>> TieredLog::delete_copies(std::vector<SegmentPtr> copies) {
    if (copies.empty()) co_return false;
    const auto record_deletion = [this, &copies] {
        return tools_.feed.record_all(std::move(copies), SegmentState::delete_started);
    };
    MOLDAU_CO_CHECK(co_await runtime::run_on(tools_.shard, tools_.first, record_deletion));
    take(co_await runtime::call_on(tools_.shard, tools_.first, [this] { return tools_.feed.snapshot_of(key_); }));
    co_return false;
}

// An unfinished copy that others cover may be a follower's replacement for a damaged one.
Task<Result<bool>> TieredLog::delete_obsolete(LeaderEpoch epoch) {
    const Offset start = log().log_start();
    std::vector<SegmentPtr> expired;
    std::vector<SegmentPtr> superseded;
    for (SegmentPtr& segment : tiering::obsolete_copies(*snapshot_.copies, intact_chain(), start, epoch))
        (segment->end <= start ? expired : superseded).push_back(std::move(segment));
    Result<bool> deleted = co_await delete_copies(std::move(expired));
    const auto still_leads = [&] { return is_active() && snapshot_.copies && partition_->led_epoch() == epoch; };
    for (const SegmentPtr& segment : superseded) {
        if (!deleted || !still_leads()) break;
        MOLDAU_CO_CHECK(co_await confirm_offsets(segment->name.start, segment->end));
        if (still_leads() && snapshot_.copies->find(segment->name) == segment)
            deleted = co_await delete_copies(std::vector(1, segment));
    }
    co_return deleted;
}

// The catalogue is not enough: this broker may see another store than the one that has the objects.
Task<Result<bool>> TieredLog::release_copied() {
    MOLDAU_CO_TRY(expired_end, log().tiering.locally_expired_end(tools_.shard.clock().wall_time()));
    const Offset start = log().local_start();
    const std::uint64_t truncations = log().truncations();
    std::vector<tiering::Link> links;
    Offset end = start;
    const Offset least_end = log().segment_end(start);
    for (const tiering::Link& link : tiering::links_from(committed_chain(), start)) {
        if (link.start > end || end >= expired_end) break;
        if (links.size() >= max_confirmations_in_round && end >= least_end) break;
        links.push_back(link);
        end = link.end;
    }
    end = std::min(end, expired_end);
    if (end < least_end || least_end <= start || log().files().segment_count() == 1) {
        links.clear();
        if (!log().tiering.has_unfinished_release()) co_return false;
        end = Offset(0);
    }
    Result<> confirmed;
    for (const tiering::Link& link : links) {
        confirmed = co_await confirm_copy(link.segment);
        if (confirmed) continue;
        confirmed.error().message += "; local segments stay until this broker can read their copies";
        end = std::min(end, link.start);
        break;
    }
    if (!is_active() || !is_tiered() || !snapshot_.copies || log().truncations() != truncations) co_return false;
    end = std::min(end, tiering::covered_end(committed_chain(), log().local_start()));
    is_releasing_ = true;
    const Result<> released = co_await partition_->tiering.release_local(end);
    is_releasing_ = false;
    if (!released) co_return std::unexpected(released.error());
    if (!confirmed) co_return std::unexpected(confirmed.error());
    co_return is_active() && log().local_start() > start;
}

Task<Result<storage::LogState>> TieredLog::download_state(Offset offset, AskLeader end_of_epoch) {
    const runtime::TimePoint deadline = tools_.shard.now() + catalogue_timeout;
    for (std::uint64_t searched = 0; !is_closed_ && tools_.shard.now() < deadline;) {
        if (!snapshot_.copies || std::exchange(searched, snapshot_.version) == snapshot_.version) {
            co_await changed_.wait(deadline);
            continue;
        }
        std::vector<SegmentPtr> candidates;
        for (const SegmentPtr& each : snapshot_.copies->segments)
            if (each->state == SegmentState::copy_finished && each->name.start < offset && offset <= each->end)
                candidates.push_back(each);
        std::ranges::sort(candidates, {}, [](const SegmentPtr& each) { return std::pair(each->end, each->name.id); });
        for (const SegmentPtr& segment : candidates) {
            MOLDAU_CO_TRY(end, co_await end_of_epoch(segment->last_epoch()));
            if (end.epoch == segment->last_epoch() && end.end_offset >= segment->end)
                co_return co_await tools_.bucket.load_state(tools_.shard, *segment);
        }
    }
    if (is_closed_) co_return fail(Errc::would_block, "the replica is closed");
    co_return fail(Errc::not_found, fmt::format("this broker knows no copy that reaches offset {}", offset));
}

LogReport TieredLog::report() {
    LogReport report{.is_leader = partition_->led_epoch().has_value(),
                     .is_loaded = snapshot_.copies != nullptr,
                     .local_start = log().local_start(),
                     .problem = problem_,
                     .may_release = is_tiered() || is_releasing_,
                     .has_ended = has_ended()};
    if (report.is_leader) report.ending_problem = ending_problem_;
    if (failing_since_) report.failing_for = tools_.shard.now() - *failing_since_;
    if (!failing_since_ && read_failures_ && read_failures_->goes_on_at(tools_.shard.now())) {
        report.failing_for = read_failures_->last - read_failures_->first;
        report.problem = read_failures_->problem;
    }
    if (!report.is_loaded) return report;
    for (const SegmentPtr& segment : snapshot_.copies->segments) {
        if (segment->state != SegmentState::copy_finished) continue;
        report.remote_bytes += segment->size_bytes;
        ++report.remote_segments;
    }
    report.copied_end = tiering::covered_end(committed_chain(), log().local_start());
    if (storage::has_remote_part(log().config().tiering) && !partition_->is_adopting())
        report.gap = find_gap().value_or(no_offset);
    if (can_audit()) report_lost(report);
    if (log().config().tiering == Tiering::copying && report.copied_end < log().files().active_segment_base())
        report.backlog_bytes = log().files().bytes_from(log().files().segment_base(report.copied_end)) -
                               log().files().active_segment_bytes();
    return report;
}

}  // namespace moldau::remote
