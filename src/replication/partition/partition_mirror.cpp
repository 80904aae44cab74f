// The leader of a copy appends the batches of a mirror's source (ADR 0019) or of a backup.

#include <algorithm>

#include <fmt/format.h>

#include <moldau/base/assert.h>
#include <moldau/replication/partition.h>

namespace moldau::replication {

using protocol::ErrorCode;

bool PartitionCopying::copies_in(LeaderEpoch epoch) const {
    return partition_.config().access.fetches && partition_.leads_copy() &&
           partition_.check_leading(epoch) == ErrorCode::none;
}

Result<> PartitionCopying::append_mirrored(ByteView records, Offset source_start) {
    MOLDAU_ASSERT(copies_in(partition_.core().leader_epoch()));
    return append_foreign(records, source_start);
}

Result<> PartitionCopying::append_restored(ByteView records, Offset from, Offset start) {
    if (!partition_.led_epoch()) return fail(Errc::would_block, "this broker does not lead the partition");
    if (!partition_.is_adopting() || !partition_.leads_copy())
        return fail(Errc::invalid, "the topic is not being restored");
    if (start > log_.log_end() && log_.size_bytes() == 0) {
        const Result<> moved = log_.begin_truncation(start, tools_.shard.clock().wall_time());
        if (log_.failure()) events_.on_durable();
        MOLDAU_CHECK(moved);
        events_.on_truncation();
    }
    if (log_.has_unsynced_truncation()) return fail(Errc::would_block, "the start of the log is not on disk yet");
    if (std::max(from, start) > log_.log_end())
        return fail(Errc::invalid,
                    fmt::format("the log ends at offset {}, before offset {}", log_.log_end(), std::max(from, start)));
    return append_foreign(records, start);
}

Result<> PartitionCopying::append_foreign(ByteView records, Offset source_start) {
    Offset first = log_.log_end();
    const Offset start = log_.log_start();
    const std::uint64_t truncations = log_.truncations();
    const std::uint64_t bytes_before = log_.size_bytes();
    events_.before_foreign_append();
    const Result<> appended =
        records.empty() ? Result<>() : append_copies(records, partition_.core().leader_epoch() - 1);
    if (!partition_.is_leading()) return appended;  // the device has failed
    if (log_.truncations() != truncations) {
        // The log was empty, and began in the middle of the first batch.
        static_cast<void>(log_.advance_log_start(std::min(start, log_.log_end())));
        events_.on_truncation();
        first = log_.log_end();  // the leadership has begun again, with these batches
    }
    events_.on_foreign_append(first, log_.size_bytes() - std::min(bytes_before, log_.size_bytes()));
    if (log_.advance_log_start(std::min(source_start, partition_.core().acknowledged_end()))) events_.on_log_start();
    return appended;
}

std::optional<MirrorPosition> PartitionCopying::mirror_position() const {
    if (partition_.check_leading(no_leader_epoch) != ErrorCode::none) return std::nullopt;
    const Offset end = log_.log_end();
    MirrorPosition position{
        .leader_epoch = partition_.core().leader_epoch(),
        .log_start = log_.log_start(),
        .log_end = end,
        .high_watermark = partition_.high_watermark(),
        .open_transactions = static_cast<std::int32_t>(log_.producers().producers_in_transaction().size())};
    const Followers& followers = partition_.follower_states();
    if (followers.highest_log_start() > position.log_start) position.follower_start = followers.highest_log_start();
    if (!log_.has_unsynced_truncation())
        position.replicated_end =
            std::min(end, followers.replicated_end(*tools_.brokers, end, tools_.shard.now(), tools_.max_replica_lag));
    if (const LeaderEpoch first_own = log_.config().foreign_end; !partition_.leads_copy() && first_own > LeaderEpoch(0))
        position.own_start = log_.end_offset_for_epoch(first_own - 1).end_offset;
    return position;
}

const storage::LeaderEpochCache& PartitionCopying::epochs_to_compare() {
    log_.drop_empty_epoch();
    return log_.epochs();
}

}  // namespace moldau::replication
