#include <algorithm>

#include <moldau/base/assert.h>
#include <moldau/base/log.h>
#include <moldau/metrics/shard_metrics.h>
#include <moldau/replication/partition.h>
#include <moldau/runtime/file_removal.h>

namespace moldau::replication {

using protocol::ErrorCode;
using runtime::Task;

void PartitionTiering::set_remote(std::weak_ptr<RemoteLog> remote) {
    remote_ = std::move(remote);
    on_remote_change();
}

void PartitionTiering::raise_log_start(Offset start) {
    MOLDAU_ASSERT(partition_.is_leading());
    if (log_.advance_log_start(std::min(start, partition_.core().acknowledged_end()))) events_.on_log_start();
}

Result<> PartitionTiering::roll() {
    Result<> rolled = log_.roll(tools_.shard.clock().wall_time());
    if (log_.failure()) events_.on_durable();
    return rolled;
}

Result<> PartitionTiering::read_remote_records(const storage::ReadRequest& wanted, ReadOutcome& outcome) const {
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

OffsetOutcome PartitionTiering::find_tiered_offset(bool is_last_copied) const {
    if (!storage::has_remote_part(log_.config().tiering)) return {};
    const std::shared_ptr<RemoteLog> remote = remote_.lock();
    const std::optional<Offset> end = remote ? remote->copied_end() : std::nullopt;
    if (!end) return {.error = ErrorCode::offset_not_available};
    const Offset offset = is_last_copied ? *end - 1 : *end;
    if (offset < log_.log_start()) return {};
    return {.offset = offset, .leader_epoch = log_.epochs().epoch_of(offset).value_or(no_leader_epoch)};
}

bool PartitionTiering::searches_remote_records(Timestamp timestamp) const {
    return (timestamp.value() >= 0 || timestamp == max_timestamp_query) && log_.local_start() > log_.log_start();
}

Task<OffsetOutcome> PartitionTiering::search_offset(Timestamp timestamp, LeaderEpoch current_leader_epoch,
                                                    Isolation isolation) {
    if (!searches_remote_records(timestamp))
        co_return partition_.find_offset(timestamp, current_leader_epoch, isolation);
    if (const ErrorCode error = partition_.check_serving(current_leader_epoch); error != ErrorCode::none)
        co_return OffsetOutcome{.error = error};
    const std::shared_ptr<RemoteLog> remote = remote_.lock();
    const std::optional<Timestamp> newest = remote ? remote->max_timestamp() : std::nullopt;
    if (!newest) co_return OffsetOutcome{.error = ErrorCode::offset_not_available};
    Timestamp target = timestamp;
    if (timestamp == max_timestamp_query) {
        const OffsetOutcome local = partition_.find_local_offset(timestamp, partition_.readable_end(isolation));
        if (local.error != ErrorCode::none || local.timestamp > *newest) co_return local;
        target = *newest;
    }
    const auto found = co_await remote->find_by_timestamp(target);
    if (const ErrorCode error = partition_.check_serving(current_leader_epoch); error != ErrorCode::none)
        co_return OffsetOutcome{.error = error};
    if (!found)
        co_return OffsetOutcome{.error = found.error().code == Errc::timed_out ? ErrorCode::request_timed_out
                                                                               : ErrorCode::kafka_storage_error};
    const Offset end = partition_.readable_end(isolation);
    if (!*found) co_return partition_.find_local_offset(timestamp, end);
    if ((*found)->offset >= end) co_return OffsetOutcome{.error = ErrorCode::offset_not_available};
    co_return OffsetOutcome{
        .timestamp = (*found)->timestamp, .offset = (*found)->offset, .leader_epoch = (*found)->leader_epoch};
}

Task<Result<>> PartitionTiering::release_local(Offset end) {
    if (std::exchange(is_releasing_, true)) co_return fail(Errc::would_block, "segments are being released");
    Result<bool> goes_on = true;
    for (const std::uint64_t truncations = log_.truncations(); goes_on.value_or(false);)
        goes_on = co_await release_one_segment(end, truncations);
    is_releasing_ = false;
    if (!goes_on) co_return std::unexpected(goes_on.error());
    co_return Result<>();
}

Task<Result<bool>> PartitionTiering::release_one_segment(Offset end, std::uint64_t truncations) {
    const auto may_release = [&] {
        return partition_.is_open() && log_.truncations() == truncations &&
               storage::has_remote_part(log_.config().tiering);
    };
    if (!may_release()) co_return false;
    const auto next = log_.tiering.prepare_release(end);
    if (!next) co_return std::unexpected(next.error());
    if (!*next && !log_.tiering.has_unfinished_release()) co_return false;
    const Offset first = log_.files().first_segment_base();
    const storage::Expiry step = next->value_or(storage::Expiry{.new_start = first, .directory = log_.directory()});
    const Result<> synced = co_await runtime::run_blocking(
        tools_.disk, tools_.shard, [&disk = tools_.disk, step] { return step.make_durable(disk); });
    if (!synced && synced.error().code == Errc::io) tools_.directory->set_offline(synced.error());
    if (!synced) co_return std::unexpected(synced.error());
    if (!partition_.is_open()) co_return false;
    runtime::post_blocking(tools_.disk, [&disk = tools_.disk, files = log_.tiering.finish_release()] {
        // The next start removes what is left.
        for (const std::string& path : files) static_cast<void>(runtime::remove_if_exists(disk, path));
    });
    if (!*next || !may_release()) co_return false;
    // Retention has deleted segments since the sync.
    if (log_.files().first_segment_base() != first) co_return true;
    if (const Result<> begun = log_.tiering.begin_release(step); !begun) co_return std::unexpected(begun.error());
    log::info("{}-{}: the offsets {} to {} are now only in remote storage", log_.name().topic, log_.name().partition,
              first, step.new_start - 1);
    co_return true;
}

Task<Result<>> PartitionTiering::restart_at(storage::LogState state, LeaderEpoch epoch) {
    const Offset end = log_.log_end();
    // The leader's log may have a remote part although the tiering is turned off.
    if (partition_.is_open() && partition_.copying.follows_in(epoch) && log_.config().has_remote_storage &&
        !storage::has_remote_part(log_.config().tiering)) {
        storage::LogConfig config = log_.config();
        config.tiering = storage::Tiering::ending;
        log_.set_config(config);
    }
    const auto is_current = [&] {
        const bool has_role = partition_.copying.follows_in(epoch) ||
                              (partition_.is_adopting() && partition_.leads_copy() && partition_.led_epoch() == epoch);
        return partition_.is_open() && has_role && log_.log_end() == end && end < state.end &&
               storage::has_remote_part(log_.config().tiering);
    };
    const auto obsolete = [] { return fail(Errc::would_block, "the replica has changed"); };
    if (!is_current() || log_.has_unsynced_truncation()) co_return obsolete();
    if (Result<> rolled = roll(); !rolled) co_return rolled;
    if (Result<> released = co_await release_local(end); !released) co_return released;
    if (!is_current()) co_return obsolete();
    if (Result<> restarted = log_.restart_at(state, tools_.shard.clock().wall_time()); !restarted) {
        if (log_.failure()) events_.on_durable();
        co_return restarted;
    }
    events_.on_restart();
    co_return Result<>();
}

// A replica that got a compacted log from a leader or from a restore knows epochs only from its first batch on.
Result<> PartitionTiering::extend_first_epoch() {
    const Offset start = log_.log_start();
    const std::optional<storage::EpochStart> first = log_.epochs().earliest();
    if (!first || first->start_offset <= start || log_.local_start() > start) return {};
    MOLDAU_TRY(slice, log_.read({.from = start, .max_bytes = 0, .up_to = first->start_offset}));
    if (slice.first_offset != no_offset) return {};
    std::vector<storage::EpochStart> epochs = log_.epochs().entries();
    epochs.front().start_offset = start;
    for (const auto& [epoch, offset] : epochs) log_.assign_epoch(epoch, offset);
    return {};
}

Result<std::optional<storage::SegmentExport>> PartitionTiering::export_segment(Offset offset) {
    return log_.tiering.export_segment(offset, partition_.readable_end(Isolation::read_committed),
                                       tools_.shard.clock().wall_time());
}

}  // namespace moldau::replication
