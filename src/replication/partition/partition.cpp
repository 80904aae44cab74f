#include <algorithm>
#include <atomic>
#include <map>
#include <utility>

#include <moldau/base/log.h>
#include <moldau/metadata/topic_name.h>
#include <moldau/metrics/shard_metrics.h>
#include <moldau/replication/partition.h>
#include <moldau/runtime/guarded.h>

namespace moldau::replication {
namespace {

using protocol::ErrorCode;

/// Of a read: as Kafka answers it.
ReadOutcome failed_read(const Error& error) {
    switch (error.code) {
        case Errc::not_found:
            return {.error = ErrorCode::offset_out_of_range};
        case Errc::corrupt:
            return {.error = ErrorCode::corrupt_message};
        default:
            return {.error = ErrorCode::kafka_storage_error};
    }
}

/// Logs each cause of failed reads once a minute, because clients repeat such a read many times a second. Like the log
/// itself it exists once in a process. Any thread.
class ReadErrorLog {
 public:
    /// ReadOutcome::check() has no clock, so the time is reported before.
    void set_time(runtime::TimePoint now) { now_.store(now, std::memory_order_relaxed); }

    void write(std::string_view subject, const Error& cause) {
        const runtime::TimePoint now = now_.load(std::memory_order_relaxed);
        const bool is_due = recent_.with([&](Recent& recent) {
            // The clock of another simulation may be behind.
            std::erase_if(recent, [now](const auto& each) { return std::chrono::abs(now - each.second) >= interval; });
            return recent.size() < max_causes && recent.try_emplace(cause.message, now).second;
        });
        if (is_due) log::error("{}: {}", subject, cause.message);
    }

 private:
    using Recent = std::map<std::string, runtime::TimePoint>;
    static constexpr std::chrono::minutes interval{1};
    static constexpr std::size_t max_causes = 32;

    std::atomic<runtime::TimePoint> now_{};
    runtime::Guarded<Recent> recent_;
};

ReadErrorLog& read_error_log() {
    static ReadErrorLog errors;
    return errors;
}

void log_read_error(runtime::TimePoint now, std::string_view subject, const Error& cause) {
    read_error_log().set_time(now);
    read_error_log().write(subject, cause);
}

/// `asked`: the epoch of the leader whom a client believes to ask.
ErrorCode compare_epochs(LeaderEpoch asked, LeaderEpoch own) {
    if (asked == no_leader_epoch || asked == own) return ErrorCode::none;
    return asked < own ? ErrorCode::fenced_leader_epoch : ErrorCode::unknown_leader_epoch;
}

}  // namespace

void ReadOutcome::check() {
    if (!needs_check()) return;
    const auto checked = std::exchange(records->check, nullptr)->run(*records);
    if (checked) return;
    read_error_log().write("records are not sent", checked.error());
    *this = failed_read(checked.error());
}

PartitionTools::PartitionTools(runtime::Disk& device, runtime::Shard& on, storage::FlushConfig config,
                               std::size_t max_open_files)
    : disk(device),
      shard(on),
      flusher(disk, on, config,
              [this](storage::Log& log) {
                  if (const auto partition = by_log.find(&log); partition != by_log.end())
                      partition->second->on_durable();
              }),
      open_files(max_open_files) {}

Partition::Partition(PartitionTools& tools, std::unique_ptr<storage::Log> log, const PartitionConfig& config,
                     Offset high_watermark)
    : tools_(tools),
      log_(std::move(log)),
      config_(config),
      core_(config.flush_before_commit, std::min(high_watermark, log_->log_end())),
      is_internal_(metadata::is_broker_state(log_->name().topic)) {
    share_validator_config();
    tools_.by_log.emplace(log_.get(), this);
    log_->join(&tools_.open_files);
    // What recovery found counts as durable after the next flush, which nobody else may ask for.
    if (log_->needs_flush()) tools_.flusher.flush_later(*log_);
}

Partition::~Partition() {
    // Who still holds a closed partition may outlive its shard's tools.
    if (!detached_) tools_.by_log.erase(log_.get());
}

void Partition::lead(const Assignment& assignment) {
    if (is_closed()) return;
    const LeaderEpoch epoch = assignment.leader_epoch;
    if (is_leading() && epoch == core_.leader_epoch()) {
        followers().update(assignment);
        return on_followers();
    }
    // Metadata that was restored from an older copy may lead with an epoch that the records have left behind. In the
    // log epochs never go back: readers and recovery take that for damage.
    const LeaderEpoch stamped_epoch = std::max(epoch, log_->epochs().latest_epoch().value_or(epoch));
    if (stamped_epoch != epoch)
        log::warn("{}-{} is led with epoch {}, and has records of epoch {}: the metadata is older than they are",
                  log_->name().topic, log_->name().partition, epoch, stamped_epoch);
    if (config_.access.is_foreign()) {
        role_ = role::CopyLeader();
        log_->drop_empty_epoch();
    } else {
        role_ = role::Leader{{}, stamped_epoch, log_->config().foreign_end > LeaderEpoch(0)};
        log_->assign_epoch(stamped_epoch, log_->log_end());
    }
    followers().lead(assignment, log_->log_end(), tools_.shard.now());
    core_.become_leader(epoch, log_->log_end(), log_->durable_end(), replicated_end());
    if (!followers().is_alone() || tools_.brokers->size() > 1) gaps_.on_election(log_->log_end(), tools_.shard.now());
    timed_end_ = no_offset;
    is_cut_off_ = false;
    copying.on_role_change();
    if (core_.wants_flush()) tools_.flusher.flush_now(*log_);
    fetch_waiters_.fire(tools_.shard);  // consumers that wait with the old epoch are fenced
    on_progress();
    abort_foreign_transactions();
}

void Partition::follow(LeaderEpoch epoch) {
    if (is_closed()) return;
    if (is_leading()) core_.follow(core_.high_watermark());
    role_ = role::Follower{.epoch = epoch, .lags = true};
    is_cut_off_ = false;
    copying.on_role_change();
    if (config_.access.is_foreign()) log_->drop_empty_epoch();
    guards_.clear();  // markers of the next leader end them, too
    answer_waiters(ErrorCode::not_leader_or_follower);
    // The leader hears nothing of this replica before all that it has is kept.
    if (!copying.position().is_kept) tools_.flusher.flush_now(*log_);
}

Offset Partition::replicated_end() const {
    if (followers().is_alone()) return PartitionCore::everywhere;
    if (!followers().has_enough(config_.min_insync_replicas)) return core_.high_watermark();
    return followers().replicated_end(*tools_.brokers, log_->log_end(), tools_.shard.now(), tools_.max_replica_lag);
}

void Partition::on_followers() {
    if (is_leading() && !followers().is_alone()) check_followers();
}

void Partition::check_followers() {
    abort_foreign_transactions();
    if (!is_leading()) return;
    // A follower that was waited for may have gone since.
    if (!followers().is_alone()) core_.on_replicated(replicated_end());
    auto change = followers().take_change(*tools_.brokers, core_.high_watermark(), log_->log_end(), tools_.shard.now(),
                                          tools_.max_replica_lag);
    if (change) tools_.ask_for_isr(*this, std::move(*change));
    followers_changed_.notify_all();
    on_progress();
}

void Partition::on_follower_synced(const SyncReport& report) {
    if (check_leading(report.leader_epoch) != ErrorCode::none) return;
    followers().on_synced(report);
    on_followers();
}

void Partition::on_isr_answer(const IsrAnswer& answer) {
    if (is_leading()) followers().on_answer(answer);
    on_followers();
}

void Partition::set_config(const PartitionConfig& config, const storage::LogConfig& log_config) {
    if (config.access.serves_consumers != config_.access.serves_consumers) fetch_waiters_.fire(tools_.shard);
    config_ = config;
    share_validator_config();
    log_->set_config(log_config);
    if (log_->failure()) return on_durable();
    core_.set_flush_before_commit(config.flush_before_commit);
    on_followers();
    on_progress();
}

void Partition::share_validator_config() {
    shared_validator_config_.with([this](protocol::ValidatorConfig& shared) { shared = config_.validator; });
    recompresses_ = config_.validator.compression.has_value();
}

protocol::ValidatorConfig Partition::validator_config() const {
    return shared_validator_config_.with([](const protocol::ValidatorConfig& shared) { return shared; });
}

ErrorCode Partition::check_leading(LeaderEpoch current_leader_epoch) const {
    if (const auto* closed = as<role::Closed>()) return closed->reason;
    if (log_->failure() || tools_.directory->is_offline()) return ErrorCode::kafka_storage_error;
    if (!is_leading()) return ErrorCode::not_leader_or_follower;
    return compare_epochs(current_leader_epoch, core_.leader_epoch());
}

ErrorCode Partition::check_serving(LeaderEpoch current_leader_epoch) const {
    const ErrorCode error = check_leading(current_leader_epoch);
    const bool is_away = is_cut_off() || !config_.access.serves_consumers;
    return error == ErrorCode::none && is_away ? ErrorCode::not_leader_or_follower : error;
}

ErrorCode Partition::check_reading(const ReadRequest& request) const {
    const bool is_client = !request.follower && request.isolation != Isolation::log_end;
    const ErrorCode error =
        is_client ? check_serving(request.current_leader_epoch) : check_leading(request.current_leader_epoch);
    const auto* follower = as<role::Follower>();
    const bool follows = follower != nullptr && follower->epoch != no_leader_epoch;
    if (error != ErrorCode::not_leader_or_follower || !follows || !request.may_follow) return error;
    if (!config_.access.serves_consumers) return error;
    // This follower may be cut off from its leader.
    if (tools_.confirms_leaders && tools_.may_be_replaced()) return error;
    return compare_epochs(request.current_leader_epoch, follower->epoch);
}

Offset Partition::readable_end(Isolation isolation) const {
    switch (isolation) {
        case Isolation::read_committed:
            return log_->last_stable_offset(core_.high_watermark());
        case Isolation::log_end:
            return log_->log_end();
        default:
            return core_.high_watermark();
    }
}

bool Partition::is_throttled(const ReplicaFetch& fetch) const {
    return config_.throttled_as_leader.contains(log_->name().partition) && !followers().is_in_sync(fetch.replica);
}

DeletionOutcome Partition::delete_records(Offset before) {
    if (const ErrorCode error = check_serving(no_leader_epoch); error != ErrorCode::none) return {.error = error};
    if (config_.access.writer != Access::Writer::clients) return {.error = ErrorCode::policy_violation};
    if (log_->config().cleanup_compact && !log_->config().cleanup_delete) return {.error = ErrorCode::policy_violation};
    // The high watermark may still be below the one that clients have seen: they try again in a moment.
    if (core_.is_catching_up()) return {.error = ErrorCode::not_leader_or_follower};
    const Offset start = before == no_offset ? core_.high_watermark() : before;
    if (start < Offset(0) || start > core_.high_watermark()) return {.error = ErrorCode::offset_out_of_range};
    if (log_->advance_log_start(start)) on_log_start();
    // A log start behind the durable end would not be believed after a crash.
    if (core_.acknowledged_end() < log_->log_start()) tools_.flusher.flush_now(*log_);
    return {.log_start = log_->log_start()};
}

DeletionOutcome Partition::low_watermark() const {
    if (const ErrorCode error = check_leading(no_leader_epoch); error != ErrorCode::none) return {.error = error};
    return {.log_start = std::min(log_->log_start(), followers().lowest_log_start(*tools_.brokers))};
}

ReadOutcome Partition::read(const ReadRequest& request, const std::shared_ptr<FetchWaiter>& waiter) {
    if (waiter) (request.follower ? follower_waiters_ : fetch_waiters_).arm(waiter);
    if (const ErrorCode error = check_reading(request); error != ErrorCode::none) return {.error = error};
    // What is not here yet may be at the leader. Consumers that were told that it is nowhere would begin anew.
    if (!request.follower && request.offset > log_->log_end() &&
        (as<role::Leader>() == nullptr || (!followers().is_alone() && tools_.may_be_replaced())))
        return {.error = ErrorCode::not_leader_or_follower};
    const Offset committed = core_.high_watermark();
    ReadOutcome outcome{.high_watermark = committed,
                        .last_stable_offset = log_->last_stable_offset(committed),
                        .log_start = log_->log_start(),
                        .log_end = log_->log_end()};
    if (request.last_fetched_epoch != no_leader_epoch) {
        const storage::EpochEnd end = end_of_epoch(request.last_fetched_epoch, request.offset);
        // Where the log knows nothing of that epoch, or holds the offset no more, it cannot tell how far they agree.
        if (end.epoch == no_leader_epoch || end.end_offset == no_offset || request.offset < log_->log_start())
            return {.error = ErrorCode::offset_out_of_range};
        if (end.end_offset < request.offset || end.epoch < request.last_fetched_epoch) {
            outcome.diverging = DivergingEpoch{end.epoch, end.end_offset};
            return outcome;
        }
    }
    const bool inside = request.offset >= log_->log_start() && request.offset <= log_->log_end();
    // ListOffsets does not show where a follower's log starts.
    if (!inside)
        return {.error = ErrorCode::offset_out_of_range, .log_start = is_leading() ? no_offset : outcome.log_start};
    if (request.follower && request.offset < log_->local_start()) {
        outcome.error = ErrorCode::offset_moved_to_tiered_storage;
        return outcome;
    }
    if (request.follower) {
        followers().on_fetch(*request.follower, request.offset, log_->log_end(), tools_.shard.now());
        on_followers();
        if (!is_leading()) return {.error = check_leading(no_leader_epoch)};  // a waiter's append has failed
        outcome.high_watermark = core_.high_watermark();
        outcome.wants_next_fetch = followers().awaits_confirmation(request.follower->replica, confirmation_since_);
    }
    // Without a controller the followers would send the consumer back.
    if (is_leading() && !request.nearby.empty() && !tools_.may_be_replaced()) {
        outcome.preferred_replica = followers().most_advanced(request.nearby, request.offset);
        if (outcome.preferred_replica != no_node) return outcome;
    }
    const bool is_throttled_fetch = request.follower && is_throttled(*request.follower);
    Throttle& throttle = tools_.throttles->as_leader;
    if (is_throttled_fetch && throttle.wait_time(tools_.shard.now()) > runtime::Duration{}) return outcome;
    if (request.isolation == Isolation::read_committed) outcome.aborted.emplace();
    const Offset end = readable_end(request.follower ? Isolation::log_end : request.isolation);
    if (request.offset >= end) {
        // Who reads to the end must not take an earlier one for it: what is there will be committed in a moment. With
        // followers it may take longer, and consumers wait.
        if (is_leading() && core_.is_catching_up() && followers().is_alone())
            return {.error = ErrorCode::not_leader_or_follower};
        return outcome;
    }
    const auto done = read_records(
        {.from = request.offset, .max_bytes = request.max_bytes, .up_to = end, .at_least_one = request.at_least_one},
        outcome);
    if (auto& slice = outcome.records; request.follower && slice && !slice->check &&
                                       slice->first_offset == last_batch_.first_offset &&
                                       slice->size_bytes == last_batch_.size_bytes) {
        slice->file = last_batch_.file;
        slice->position = 0;
    }
    // If records are read again for the same response, only the growth counts.
    if (!request.follower && outcome.records && outcome.records->size_bytes > request.replaced_bytes)
        traffic.sent_bytes += outcome.records->size_bytes - request.replaced_bytes;
    if (is_throttled_fetch && outcome.records) throttle.record(outcome.records->size_bytes, tools_.shard.now());
    if (outcome.needs_check()) read_error_log().set_time(tools_.shard.now());
    // What others of the same answer hold is given back with it.
    if (done || (is_shortage(done.error()) && !request.at_least_one)) return outcome;
    log_read_error(tools_.shard.now(),
                   fmt::format("cannot read {}-{} at {}", log_->name().topic, log_->name().partition, request.offset),
                   done.error());
    return failed_read(done.error());
}

Result<> Partition::read_records(const storage::ReadRequest& wanted, ReadOutcome& outcome) {
    if (wanted.from < log_->local_start()) return tiering.read_remote_records(wanted, outcome);
    MOLDAU_TRY(slice, log_->read(wanted));
    outcome.readable_bytes = slice.readable_bytes;
    outcome.later_segment_follows = slice.later_segment_follows;
    if (slice.size_bytes == 0 || slice.first_batch_incomplete) return {};
    if (outcome.aborted) {
        MOLDAU_TRY(aborted, log_->aborted_in(slice, wanted));
        outcome.aborted = std::move(aborted);
    }
    outcome.records = std::move(slice);
    return {};
}

OffsetOutcome Partition::find_offset(Timestamp timestamp, LeaderEpoch current_leader_epoch, Isolation isolation,
                                     bool for_follower) const {
    const ErrorCode error = for_follower ? check_leading(current_leader_epoch) : check_serving(current_leader_epoch);
    if (error != ErrorCode::none) return {.error = error};
    const Offset end = for_follower ? log_->log_end() : readable_end(isolation);
    switch (timestamp.value()) {
        case latest_query.value():
            if (core_.is_catching_up() && !for_follower) return {.error = ErrorCode::offset_not_available};
            // Consumers may ask where this epoch ends, so the log must know it.
            if (leads_copy())
                return {.offset = end, .leader_epoch = log_->epochs().epoch_of(end).value_or(no_leader_epoch)};
            return {.offset = end, .leader_epoch = core_.leader_epoch()};
        case earliest_query.value():
        case earliest_local_query.value(): {
            const Offset start = timestamp == earliest_query ? log_->log_start() : log_->local_start();
            return {.offset = start, .leader_epoch = log_->epochs().epoch_of(start).value_or(no_leader_epoch)};
        }
        case latest_tiered_query.value():
        case earliest_pending_upload_query.value():
            return tiering.find_tiered_offset(timestamp == latest_tiered_query);
        default:
            if (tiering.searches_remote_records(timestamp)) return {.error = ErrorCode::offset_not_available};
            return find_local_offset(timestamp, end);
    }
}

OffsetOutcome Partition::find_local_offset(Timestamp timestamp, Offset end) const {
    auto found = timestamp == max_timestamp_query ? log_->find_max_timestamp(tools_.decompressor)
                                                  : log_->find_by_timestamp(timestamp, tools_.decompressor);
    if (!found) {
        log_read_error(tools_.shard.now(),
                       fmt::format("cannot look up a time in {}-{}", log_->name().topic, log_->name().partition),
                       found.error());
        return {.error = ErrorCode::kafka_storage_error};
    }
    if (!*found || (*found)->offset >= end) {
        if (core_.is_catching_up()) return {.error = ErrorCode::offset_not_available};
        return {};
    }
    return {.timestamp = (*found)->timestamp, .offset = (*found)->offset, .leader_epoch = (*found)->leader_epoch};
}

EpochEndOutcome Partition::epoch_end(LeaderEpoch current_leader_epoch, LeaderEpoch requested) const {
    if (const ErrorCode error = check_leading(current_leader_epoch); error != ErrorCode::none) return {.error = error};
    const storage::EpochEnd end = log_->end_offset_for_epoch(requested);
    // The consumer has read the source further than it is copied.
    const bool is_ahead = leads_copy() && requested != no_leader_epoch && end.epoch == no_leader_epoch;
    if (is_ahead || !config_.access.reports_epoch_ends) return {.error = ErrorCode::not_leader_or_follower};
    return {.leader_epoch = end.epoch, .end_offset = end.end_offset};
}

runtime::Task<void> Partition::close(ErrorCode reason) {
    refuse_all(reason);
    co_await tools_.flusher.forget(*log_);
    if (log_->failure()) tools_.directory->set_offline(*log_->failure());  // of a flush that ended meanwhile
    tools_.by_log.erase(log_.get());
    log_->join(nullptr);
    detached_ = true;
}

bool Partition::stop_for_reopening(std::int32_t partition_epoch) {
    if (is_closed() || (is_leading() && followers().is_ahead_of(partition_epoch))) return false;
    refuse_all(ErrorCode::not_leader_or_follower);
    return true;
}

void Partition::refuse_all(ErrorCode reason) {
    role_ = role::Closed{reason};
    is_cut_off_ = false;
    answer_waiters(reason);
}

void Partition::answer_waiters(ErrorCode reason) {
    last_batch_ = {};  // a truncation may follow
    auto waiters = std::exchange(ack_waiters_, {});
    for (auto& [end, done] : waiters) done(reason);
    followers_changed_.notify_all();
    fetch_waiters_.fire(tools_.shard);
    follower_waiters_.fire(tools_.shard);
}

void Partition::on_durable() {
    core_.on_durable(log_->durable_end());
    on_progress();
    copying.on_kept();
    if (!log_->failure()) return;
    tools_.directory->set_offline(*log_->failure());
    refuse_all(ErrorCode::kafka_storage_error);
}

void Partition::on_log_start() {
    follower_waiters_.fire(tools_.shard);
    fetch_waiters_.fire(tools_.shard);  // sessions are told where it starts now
    copying.on_kept();                  // and so is the leader
}

void Partition::on_truncation() {
    if (is_leading()) return restart_leadership();
    core_.follow(std::min(core_.high_watermark(), log_->log_end()));
    told_committed_ = core_.high_watermark();
    log_->on_high_watermark(told_committed_);  // the log has read its transactions again
    fetch_waiters_.fire(tools_.shard);
    if (!copying.position().is_kept) tools_.flusher.flush_now(*log_);
}

void Partition::on_restart() {
    is_leading() ? restart_leadership() : core_.follow(log_->log_end());
    follower_waiters_.fire(tools_.shard);
    on_progress();
}

void Partition::on_remote_change() {
    fetch_waiters_.fire(tools_.shard);
}

void Partition::on_fetched(const LeaderState& leader) {
    const Offset end = log_->log_end();
    if (auto* follower = as<role::Follower>()) follower->lags = leader.high_watermark > end;
    core_.follow(std::clamp(leader.high_watermark, core_.high_watermark(), std::max(core_.high_watermark(), end)));
    if (log_->advance_log_start(std::min(leader.log_start, end))) fetch_waiters_.fire(tools_.shard);
    on_progress();  // consumers may wait here, too
}

void Partition::before_foreign_append() {
    followers().on_append(log_->log_end());
}

void Partition::on_foreign_append(Offset first, std::uint64_t size_bytes) {
    if (log_->log_end() > first) {
        core_.on_append(first, log_->log_end(), true);
        follower_waiters_.fire(tools_.shard);
    }
    traffic.received_bytes += size_bytes;
    on_progress();
}

void Partition::on_progress() {
    // Who is told may append at once; the loop below goes on with that, and the stack stays flat.
    if (std::exchange(is_telling_, true)) return;
    const Offset told_before = told_committed_;
    do {
        if (core_.high_watermark() != std::exchange(told_committed_, core_.high_watermark()))
            log_->on_high_watermark(told_committed_);
        while (!ack_waiters_.empty() && ack_waiters_.begin()->first <= core_.acknowledged_end()) {
            auto waiter = ack_waiters_.extract(ack_waiters_.begin());
            waiter.mapped()(ErrorCode::none);
        }
    } while (core_.high_watermark() != told_committed_);
    is_telling_ = false;
    if (told_committed_ == told_before) return;
    if (timed_end_ != no_offset && told_committed_ >= timed_end_) {
        timed_end_ = no_offset;
        traffic.commit_time += tools_.shard.now() - timed_since_;
        ++traffic.timed_commits;
    }
    if (told_committed_ > last_batch_.first_offset) last_batch_ = {};
    fetch_waiters_.fire(tools_.shard);
    // Followers learn it with the next records, or at the deadline of their fetch.
    if (is_leading()) follower_waiters_.publish(told_committed_);
}

bool Partition::is_open() const {
    return !is_closed() && !log_->failure() && !tools_.directory->is_offline();
}

std::optional<LeaderEpoch> Partition::led_epoch() const {
    if (check_leading(no_leader_epoch) != ErrorCode::none) return std::nullopt;
    return core_.leader_epoch();
}

void Partition::restart_leadership() {
    const Offset end = log_->log_end();
    followers().restart(end);
    core_.follow(std::min(core_.high_watermark(), end));
    core_.become_leader(core_.leader_epoch(), end, log_->durable_end(), replicated_end());
    told_committed_ = core_.high_watermark();
    log_->on_high_watermark(told_committed_);
    answer_waiters(ErrorCode::not_leader_or_follower);
    if (core_.wants_flush() || log_->has_unsynced_truncation()) tools_.flusher.flush_now(*log_);
}

storage::EpochEnd Partition::end_of_epoch(LeaderEpoch epoch, Offset position) const {
    const storage::EpochEnd end = log_->end_offset_for_epoch(epoch);
    if (!leads_copy() || end.epoch != no_leader_epoch) return end;
    // The log has no entry for the leader's own epoch, which would be above every epoch that a reader can name.
    if (const auto latest = log_->epochs().latest_epoch()) return {*latest, log_->log_end()};
    return {epoch, std::min(position, log_->log_end())};
}

}  // namespace moldau::replication
