// The leader of a copy appends the source's batches, and ends their transactions once it is promoted (ADR 0019).

#include <algorithm>

#include <fmt/format.h>

#include <moldau/base/assert.h>
#include <moldau/base/log.h>
#include <moldau/replication/partition.h>

namespace moldau::replication {

using protocol::ErrorCode;

bool Partition::copies_in(LeaderEpoch epoch) const {
    return config_.access.fetches && leads_copy_ && check_leading(epoch) == ErrorCode::none;
}

Result<> Partition::append_mirrored(ByteView records, Offset source_start) {
    MOLDAU_ASSERT(copies_in(core_.leader_epoch()));
    return append_foreign(records, source_start);
}

Result<> Partition::append_restored(ByteView records, Offset from, Offset start) {
    if (!led_epoch()) return fail(Errc::would_block, "this broker does not lead the partition");
    if (!is_adopting() || !leads_copy_) return fail(Errc::invalid, "the topic is not being restored");
    if (start > log_->log_end() && log_->size_bytes() == 0) {
        const Result<> moved = log_->begin_truncation(start, tools_.shard.clock().wall_time());
        if (log_->failure()) on_durable();
        MOLDAU_CHECK(moved);
        restart_leadership();
    }
    if (log_->has_unsynced_truncation()) return fail(Errc::would_block, "the start of the log is not on disk yet");
    if (std::max(from, start) > log_->log_end())
        return fail(Errc::invalid,
                    fmt::format("the log ends at offset {}, before offset {}", log_->log_end(), std::max(from, start)));
    return append_foreign(records, start);
}

Result<> Partition::append_foreign(ByteView records, Offset source_start) {
    const Offset first = log_->log_end();
    const Offset start = log_->log_start();
    const std::uint64_t truncations = log_->truncations();
    const std::uint64_t bytes_before = log_->size_bytes();
    followers_.on_append(first);
    const Result<> appended = records.empty() ? Result<>() : append_copies(records, core_.leader_epoch() - 1);
    if (!leading_) return appended;  // the device has failed
    if (log_->truncations() != truncations) {
        // The log was empty, and began in the middle of the first batch.
        static_cast<void>(log_->advance_log_start(std::min(start, log_->log_end())));
        restart_leadership();
    } else if (log_->log_end() > first) {
        core_.on_append(first, log_->log_end(), true);
        follower_waiters_.fire(tools_.shard);
    }
    traffic_.received_bytes += log_->size_bytes() - std::min(bytes_before, log_->size_bytes());
    on_progress();
    if (log_->advance_log_start(std::min(source_start, core_.acknowledged_end()))) {
        fetch_waiters_.fire(tools_.shard);
        follower_waiters_.fire(tools_.shard);
    }
    return appended;
}

void Partition::restart_leadership() {
    const Offset end = log_->log_end();
    followers_.restart(end);
    core_.follow(std::min(core_.high_watermark(), end));
    core_.become_leader(core_.leader_epoch(), end, log_->durable_end(), replicated_end());
    told_committed_ = core_.high_watermark();
    log_->on_high_watermark(told_committed_);
    answer_waiters(ErrorCode::not_leader_or_follower);
    if (core_.wants_flush() || log_->has_unsynced_truncation()) tools_.flusher.flush_now(*log_);
}

std::optional<MirrorPosition> Partition::mirror_position() const {
    if (check_leading(no_leader_epoch) != ErrorCode::none) return std::nullopt;
    const Offset end = log_->log_end();
    MirrorPosition position{
        .leader_epoch = core_.leader_epoch(),
        .log_start = log_->log_start(),
        .log_end = end,
        .high_watermark = core_.high_watermark(),
        .open_transactions = static_cast<std::int32_t>(log_->producers().producers_in_transaction().size())};
    if (followers_.highest_log_start() > position.log_start) position.follower_start = followers_.highest_log_start();
    if (!log_->has_unsynced_truncation())
        position.replicated_end =
            std::min(end, followers_.replicated_end(*tools_.brokers, end, tools_.shard.now(), tools_.max_replica_lag));
    if (const LeaderEpoch first_own = log_->config().foreign_end; !leads_copy_ && first_own > LeaderEpoch(0))
        position.own_start = log_->end_offset_for_epoch(first_own - 1).end_offset;
    return position;
}

AppendOutcome Partition::refuse_read_only() const {
    const bool is_frozen = config_.access.writer == Access::Writer::open_transactions;
    return {.error = ErrorCode::policy_violation,
            .message = fmt::format("the topic is read-only, because it is {} mirror '{}'",
                                   is_frozen ? "frozen for a switch to the source of" : "a copy in", config_.mirror)};
}

storage::EpochEnd Partition::end_of_epoch(LeaderEpoch epoch, Offset position) const {
    const storage::EpochEnd end = log_->end_offset_for_epoch(epoch);
    if (!leads_copy_ || end.epoch != no_leader_epoch) return end;
    // The log has no entry for the leader's own epoch, which would be above every epoch that a reader can name.
    if (const auto latest = log_->epochs().latest_epoch()) return {*latest, log_->log_end()};
    return {epoch, std::min(position, log_->log_end())};
}

bool Partition::abort_foreign_transactions() {
    if (!has_foreign_transactions_) return true;
    const LeaderEpoch first_own = log_->config().foreign_end;
    std::vector<TransactionEnd> aborts;
    for (const auto& [id, producer] : log_->producers().producers_in_transaction()) {
        // Foreign batches leave no sequences. Own ones may date from before the topic was attached.
        if (producer.count > 0 && log_->epochs().epoch_of(producer.batches().back().last_offset) >= first_own) continue;
        aborts.push_back({.producer_id = id,
                          .producer_epoch = producer.epoch,
                          .coordinator_epoch = std::max(producer.coordinator_epoch, 0)});
    }
    has_foreign_transactions_ = false;  // lets the markers pass
    const auto is_written = [this](const TransactionEnd& end) { return write_marker(end).error == ErrorCode::none; };
    has_foreign_transactions_ = !std::ranges::all_of(aborts, is_written);
    if (!aborts.empty() && !has_foreign_transactions_)
        log::info("{}-{}: aborted {} transactions that were open at the promotion", log_->name().topic,
                  log_->name().partition, aborts.size());
    return !has_foreign_transactions_;
}

}  // namespace moldau::replication
