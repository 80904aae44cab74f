#include <algorithm>
#include <optional>
#include <vector>

#include <fmt/format.h>

#include <moldau/metrics/shard_metrics.h>
#include <moldau/protocol/batch_builder.h>
#include <moldau/replication/partition.h>
#include <moldau/storage/stored_batch.h>

namespace moldau::replication {
namespace {

/// A follower whose disk hangs must stop fetching.
constexpr std::uint64_t max_bytes_ahead_of_disk = 1 << 20;

/// Takes the first batch of any format from `records`; nullopt if no whole one is left.
std::optional<storage::StoredBatch> take_stored_batch(ByteView& records) {
    const protocol::ParsedBatch parsed = protocol::parse_batch(records);
    if (parsed.status == protocol::BatchStatus::corrupt || parsed.size_bytes > records.size()) return std::nullopt;
    const storage::StoredBatch batch(records.first(parsed.size_bytes));
    records = records.subspan(parsed.size_bytes);
    return batch;
}

/// A mirror's empty batch replaces compacted records, some of which this replica may have. Returns the part from `next`
/// on if it is such a batch and covers that offset; otherwise no bytes.
Bytes rest_of_placeholder(const storage::StoredBatch& stored, Offset next) {
    const protocol::BatchView batch = stored.view();
    if (batch.base_offset() >= next || batch.next_offset() <= next || !batch.is_placeholder()) return {};
    return protocol::empty_batch({.base_offset = next, .leader_epoch = batch.partition_leader_epoch()},
                                 batch.last_offset(), no_timestamp);
}

}  // namespace

FollowerPosition PartitionCopying::position() const {
    const bool is_synced = !partition_.syncs_before_commit() || log_.durable_end() == log_.log_end();
    const bool may_fetch_ahead = !is_synced && !log_.failure() && !log_.has_unsynced_truncation() &&
                                 log_.durable_end() >= log_.files().active_segment_base() &&
                                 log_.files().unflushed_bytes() <= max_bytes_ahead_of_disk;
    return {.next = log_.log_end(),
            .last_epoch = log_.epochs().latest_epoch().value_or(no_leader_epoch),
            .log_start = log_.log_start(),
            .high_watermark = partition_.high_watermark(),
            .is_kept = is_synced && !log_.has_unsynced_truncation(),
            .durable_end = may_fetch_ahead ? log_.durable_end() : no_offset};
}

runtime::Duration PartitionCopying::throttle_time() const {
    return is_throttled() ? tools_.throttles->as_follower.wait_time(tools_.shard.now()) : runtime::Duration();
}

bool PartitionCopying::is_throttled() const {
    const auto* follower = partition_.as_follower();
    return follower != nullptr && follower->lags &&
           partition_.config().throttled_as_follower.contains(log_.name().partition);
}

bool PartitionCopying::follows_in(LeaderEpoch epoch) const {
    const auto* follower = partition_.as_follower();
    return follower != nullptr && follower->epoch == epoch;
}

void PartitionCopying::on_kept() const {
    if (on_kept_ && !partition_.is_leading()) on_kept_();
}

Result<> PartitionCopying::append_fetched(ByteView records, LeaderEpoch epoch, const LeaderState& leader) {
    const Result<> appended = append_copies(records, epoch);
    // On a full disk the leader may say that records are deleted.
    if (appended || appended.error().code == Errc::no_space) events_.on_fetched(leader);
    return appended;
}

Result<> PartitionCopying::append_copies(ByteView records, LeaderEpoch last_allowed_epoch) {
    std::vector<ByteView> batches;  // of one epoch
    std::size_t size_bytes = 0;
    Offset next = log_.log_end();
    LeaderEpoch last_epoch = log_.epochs().latest_epoch().value_or(no_leader_epoch);
    const Timestamp now = tools_.shard.clock().wall_time();
    const auto append = [&]() -> Result<> {
        if (batches.empty()) return {};
        const std::vector<ByteView> taken = std::exchange(batches, {});
        auto appended = log_.append(taken, now);
        if (log_.failure()) {
            events_.on_durable();
        } else {
            // Also where it or what follows fails: nothing is fetched again before what was appended is kept.
            const auto at_hand = appended ? std::span(taken) : std::span<const ByteView>();
            partition_.syncs_before_commit() ? tools_.flusher.flush_now(log_, at_hand)
                                             : tools_.flusher.flush_later(log_);
        }
        return appended;
    };
    if (!tools_.directory->has_room(partition_.is_internal(), records.size()))
        return fail(Errc::no_space, "the disk is full; free space, and the replica resumes automatically");
    Bytes shortened;
    while (auto stored = take_stored_batch(records)) {
        if (batches.empty()) shortened = rest_of_placeholder(*stored, next);
        if (batches.empty() && !shortened.empty()) stored.emplace(shortened);
        const protocol::BatchView batch = stored->view();
        if (batch.partition_leader_epoch() > last_allowed_epoch) break;
        if (batch.next_offset() <= next) continue;  // the leader sends whole batches
        // Records were deleted up to the midst of this batch. An empty log, which was to begin there, takes it whole.
        if (batch.base_offset() < next && log_.size_bytes() == 0 && batches.empty()) {
            MOLDAU_CHECK(log_.rebase_empty(batch.base_offset(), now));
            next = batch.base_offset();
            last_epoch = no_leader_epoch;
        }
        // Formats v0 and v1 have no epochs.
        const bool epoch_goes_back =
            batch.partition_leader_epoch() != no_leader_epoch && batch.partition_leader_epoch() < last_epoch;
        if (batch.base_offset() < next || epoch_goes_back || !stored->crc_ok())
            return fail(Errc::corrupt,
                        fmt::format("the leader sends a batch with the offsets {} to {} and epoch {}{}, for a log that "
                                    "ends at {} with epoch {}",
                                    batch.base_offset(), batch.last_offset(), batch.partition_leader_epoch(),
                                    stored->crc_ok() ? "" : " and a wrong CRC", next, last_epoch));
        if (batch.partition_leader_epoch() > last_epoch) {
            if (auto appended = append(); !appended) return appended;
            last_epoch = batch.partition_leader_epoch();
            log_.assign_epoch(last_epoch, batch.base_offset());
        }
        batches.push_back(stored->bytes());
        size_bytes += stored->bytes().size();
        next = batch.next_offset();
    }
    if (auto appended = append(); !appended) return appended;
    if (size_bytes > 0) {
        tools_.directory->note_appended(size_bytes, tools_.unreported_bytes);
        if (is_throttled()) tools_.throttles->as_follower.record(size_bytes, tools_.shard.now());
    }
    return {};
}

// As Apache Kafka's followers: several rounds may be needed, each of which ends at an older epoch.
Offset PartitionCopying::divergence(const DivergingEpoch& leaders) const {
    const storage::EpochEnd own = log_.end_offset_for_epoch(leaders.epoch);
    Offset end = leaders.end_offset;
    if (own.epoch != no_leader_epoch && own.end_offset != no_offset)
        end = own.epoch == leaders.epoch ? std::min(own.end_offset, leaders.end_offset) : own.end_offset;
    return std::min(end, log_.log_end());
}

std::optional<Offset> PartitionCopying::hidden_divergence(ByteView records, Offset leader_start) const {
    const Offset end = log_.log_end();
    if (leader_start < end || log_.size_bytes() == 0) return std::nullopt;
    const auto first = take_stored_batch(records);
    if (!first || first->view().base_offset() >= end || first->view().next_offset() <= end) return std::nullopt;
    return first->view().base_offset();
}

Result<> PartitionCopying::truncate(Offset end, LeaderEpoch epoch) {
    if (!may_truncate_in(epoch)) return {};
    if (auto truncated = log_.begin_truncation(end, tools_.shard.clock().wall_time()); !truncated) {
        if (log_.failure()) events_.on_durable();
        return truncated;
    }
    has_unsaved_tail_ = false;
    events_.on_truncation();
    return {};
}

}  // namespace moldau::replication
