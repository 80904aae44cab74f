// A tiered partition reads and searches both tiers, and releases local segments (ADR 0020).

#include <algorithm>

#include <moldau/base/assert.h>
#include <moldau/base/log.h>
#include <moldau/metrics/shard_metrics.h>
#include <moldau/replication/partition.h>
#include <moldau/runtime/file_removal.h>

namespace moldau::replication {

using protocol::ErrorCode;
using runtime::Task;

void Partition::set_remote(std::weak_ptr<RemoteLog> remote) {
    remote_ = std::move(remote);
    on_remote_change();
}

bool Partition::is_open() const {
    return closed_ == ErrorCode::none && !log_->failure() && !tools_.directory->is_offline();
}

std::optional<LeaderEpoch> Partition::led_epoch() const {
    if (check_leading(no_leader_epoch) != ErrorCode::none) return std::nullopt;
    return core_.leader_epoch();
}

void Partition::raise_log_start(Offset start) {
    MOLDAU_ASSERT(leading_);
    if (!log_->advance_log_start(std::min(start, core_.acknowledged_end()))) return;
    fetch_waiters_.fire(tools_.shard);
    follower_waiters_.fire(tools_.shard);
}

Result<> Partition::roll() {
    Result<> rolled = log_->roll(tools_.shard.clock().wall_time());
    if (log_->failure()) on_durable();
    return rolled;
}

Result<> Partition::read_remote_records(const storage::ReadRequest& wanted, ReadOutcome& outcome) {
    const std::shared_ptr<RemoteLog> remote = remote_.lock();
    outcome.is_pending = true;
    if (!remote) return {};
    MOLDAU_TRY(records, remote->read(wanted, outcome.aborted.has_value()));
    if (!records) return {};
    outcome.is_pending = false;
    outcome.readable_bytes = records->slice.readable_bytes;
    outcome.later_segment_follows = records->slice.later_segment_follows;
    if (records->slice.size_bytes == 0) return {};
    if (outcome.aborted) outcome.aborted = std::move(records->aborted);
    outcome.records = std::move(records->slice);
    return {};
}

OffsetOutcome Partition::find_tiered_offset(bool is_last_copied) const {
    if (!storage::has_remote_part(log_->config().tiering)) return {};
    const std::shared_ptr<RemoteLog> remote = remote_.lock();
    const std::optional<Offset> end = remote ? remote->copied_end() : std::nullopt;
    if (!end) return {.error = ErrorCode::offset_not_available};
    const Offset offset = is_last_copied ? *end - 1 : *end;
    if (offset < log_->log_start()) return {};
    return {.offset = offset, .leader_epoch = log_->epochs().epoch_of(offset).value_or(no_leader_epoch)};
}

bool Partition::searches_remote_records(Timestamp timestamp) const {
    return (timestamp.value() >= 0 || timestamp == max_timestamp_query) && log_->local_start() > log_->log_start();
}

Task<OffsetOutcome> Partition::search_offset(Timestamp timestamp, LeaderEpoch current_leader_epoch,
                                             Isolation isolation) {
    if (!searches_remote_records(timestamp)) co_return find_offset(timestamp, current_leader_epoch, isolation);
    if (const ErrorCode error = check_serving(current_leader_epoch); error != ErrorCode::none)
        co_return OffsetOutcome{.error = error};
    const std::shared_ptr<RemoteLog> remote = remote_.lock();
    const std::optional<Timestamp> newest = remote ? remote->max_timestamp() : std::nullopt;
    if (!newest) co_return OffsetOutcome{.error = ErrorCode::offset_not_available};
    Timestamp target = timestamp;
    if (timestamp == max_timestamp_query) {
        const OffsetOutcome local = find_local_offset(timestamp, readable_end(isolation));
        if (local.error != ErrorCode::none || local.timestamp > *newest) co_return local;
        target = *newest;
    }
    const auto found = co_await remote->find_by_timestamp(target);
    if (const ErrorCode error = check_serving(current_leader_epoch); error != ErrorCode::none)
        co_return OffsetOutcome{.error = error};
    if (!found)
        co_return OffsetOutcome{.error = found.error().code == Errc::timed_out ? ErrorCode::request_timed_out
                                                                               : ErrorCode::kafka_storage_error};
    const Offset end = readable_end(isolation);
    if (!*found) co_return find_local_offset(timestamp, end);
    if ((*found)->offset >= end) co_return OffsetOutcome{.error = ErrorCode::offset_not_available};
    co_return OffsetOutcome{
        .timestamp = (*found)->timestamp, .offset = (*found)->offset, .leader_epoch = (*found)->leader_epoch};
}

Task<Result<>> Partition::release_local(Offset end) {
    if (std::exchange(is_releasing_, true)) co_return fail(Errc::would_block, "segments are being released");
    Result<bool> goes_on = true;
    for (const std::uint64_t truncations = log_->truncations(); goes_on.value_or(false);)
        goes_on = co_await release_one_segment(end, truncations);
    is_releasing_ = false;
    if (!goes_on) co_return std::unexpected(goes_on.error());
    co_return Result<>();
}

Task<Result<bool>> Partition::release_one_segment(Offset end, std::uint64_t truncations) {
    const auto may_release = [&] {
        return is_open() && log_->truncations() == truncations && storage::has_remote_part(log_->config().tiering);
    };
    if (!may_release()) co_return false;
    const auto next = log_->prepare_release(end);
    if (!next) co_return std::unexpected(next.error());
    if (!*next && !log_->has_unfinished_release()) co_return false;
    const Offset first = log_->first_segment_base();
    const storage::Expiry step = next->value_or(storage::Expiry{.new_start = first, .directory = log_->directory()});
    const Result<> synced = co_await runtime::run_blocking(
        tools_.disk, tools_.shard, [&disk = tools_.disk, step] { return step.make_durable(disk); });
    if (!synced && synced.error().code == Errc::io) tools_.directory->set_offline(synced.error());
    if (!synced) co_return std::unexpected(synced.error());
    if (!is_open()) co_return false;
    runtime::post_blocking(tools_.disk, [&disk = tools_.disk, files = log_->finish_release()] {
        // The next start removes what is left.
        for (const std::string& path : files) static_cast<void>(runtime::remove_if_exists(disk, path));
    });
    if (!*next || !may_release()) co_return false;
    // Retention has deleted segments since the sync.
    if (log_->first_segment_base() != first) co_return true;
    if (const Result<> begun = log_->begin_release(step); !begun) co_return std::unexpected(begun.error());
    log::info("{}-{}: the offsets {} to {} are now only in remote storage", log_->name().topic, log_->name().partition,
              first, step.new_start - 1);
    co_return true;
}

Task<Result<>> Partition::restart_at(storage::LogState state, LeaderEpoch epoch) {
    const Offset end = log_->log_end();
    // The leader's log may have a remote part although the tiering is turned off.
    if (is_open() && follows_in(epoch) && log_->config().has_remote_storage &&
        !storage::has_remote_part(log_->config().tiering)) {
        storage::LogConfig config = log_->config();
        config.tiering = storage::Tiering::ending;
        log_->set_config(config);
    }
    const auto is_current = [&] {
        const bool has_role = follows_in(epoch) || (is_adopting() && leads_copy_ && led_epoch() == epoch);
        return is_open() && has_role && log_->log_end() == end && end < state.end &&
               storage::has_remote_part(log_->config().tiering);
    };
    const auto obsolete = [] { return fail(Errc::would_block, "the replica has changed"); };
    if (!is_current() || log_->has_unsynced_truncation()) co_return obsolete();
    if (Result<> rolled = roll(); !rolled) co_return rolled;
    if (Result<> released = co_await release_local(end); !released) co_return released;
    if (!is_current()) co_return obsolete();
    if (Result<> restarted = log_->restart_at(state, tools_.shard.clock().wall_time()); !restarted) {
        if (log_->failure()) on_durable();
        co_return restarted;
    }
    leading_ ? restart_leadership() : core_.follow(state.end);
    follower_waiters_.fire(tools_.shard);
    on_progress();
    co_return Result<>();
}

}  // namespace moldau::replication
