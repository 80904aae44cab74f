// How a replica copies a segment: it commits "started", uploads the objects and commits "finished".

#include <algorithm>
#include <ranges>

#include <moldau/base/assert.h>
#include <moldau/base/log.h>

#include "log/handover.h"
#include "log/tiered_log.h"

namespace moldau::remote {

using runtime::Task;
using tiering::SegmentPtr;
using tiering::SegmentState;

namespace {

/// Each holds a descriptor, and waits for a thread.
constexpr std::size_t max_uploads_of_shard = 4;
/// All replicas may have damage.
constexpr runtime::Duration handover_interval = std::chrono::minutes(10);
/// The rate may be raised meanwhile.
constexpr runtime::Duration longest_throttle_wait = std::chrono::seconds(1);

/// Returns the epochs of the segment's records, as Apache Kafka lists them.
std::vector<storage::EpochStart> epochs_within(const storage::SegmentExport& local) {
    storage::LeaderEpochCache epochs = local.state.epochs;
    static_cast<void>(epochs.truncate_from_start(local.start));
    return epochs.entries();
}

}  // namespace

Result<std::optional<storage::SegmentExport>> TieredLog::export_next(const std::optional<tiering::Link>& damaged) {
    const Offset next = damaged ? tiering::covered_end(intact_chain(), damaged->start)
                                : tiering::covered_end(committed_chain(), log().local_start());
    if (damaged && (next >= damaged->end || next < log().local_start())) return std::nullopt;
    return partition_->tiering.export_segment(next);
}

Task<Result<bool>> TieredLog::copy_next(std::optional<tiering::Link> damaged) {
    const std::optional<LeaderEpoch> epoch = partition_->led_epoch();
    MOLDAU_ASSERT(is_copying() && (epoch || damaged));
    const auto may_copy = [&] { return is_copying() && partition_->led_epoch() == epoch; };
    if (!damaged && copied_end() >= log().files().active_segment_base()) co_return false;
    replication::Throttle& throttle = tools_.bucket.traffic().uploads;
    while (may_copy() && tools_.uploads >= max_uploads_of_shard) co_await tools_.upload_ended.wait();
    if (!may_copy()) co_return false;
    if (const runtime::Duration wait = throttle.wait_time(tools_.shard.now()); wait > runtime::Duration()) {
        co_await due_.wait(tools_.shard.now() + std::min(wait, longest_throttle_wait));
        co_return true;
    }
    const auto local = export_next(damaged);
    if (!local && damaged) co_return std::unexpected(local.error());
    if (!local) co_return std::unexpected(co_await leave_to_other_replica(local.error()));
    if (!*local) co_return false;
    throttle.record((*local)->size_bytes, tools_.shard.now());
    const SegmentPtr replaced = damaged ? damaged->segment : nullptr;
    ++tools_.uploads;
    const Result<> copied = co_await copy(**local, replaced);
    --tools_.uploads;
    tools_.upload_ended.notify_all();
    if (!copied) co_return std::unexpected(copied.error());
    co_return true;
}

Task<Result<>> TieredLog::copy(const storage::SegmentExport& local, SegmentPtr replaced) {
    const auto is_current = [&, epoch = partition_->led_epoch(), truncations = log().truncations()] {
        return is_active() && snapshot_.copies && partition_->led_epoch() == epoch &&
               log().truncations() == truncations && log().log_start() < local.state.end &&
               (!replaced || snapshot_.copies->find(replaced->name));
    };
    const auto obsolete = [] { return fail(Errc::would_block, "the replica has changed during a copy"); };
    if (Result<> confirmed = co_await confirm_store(); !confirmed) co_return confirmed;
    // The rest of a damaged copy may be better than a damaged segment.
    if (replaced)
        if (Result<> verified = co_await tools_.bucket.verify(tools_.shard, local); !verified) co_return verified;
    if (!is_current()) co_return obsolete();
    const Result<SegmentPtr> started = co_await start_copy(local);
    // A handover ends the leadership, but its error must still report the damage.
    const bool has_handed_over = !started && tools_.shard.now() < next_handover_at_;
    if (!is_current() && !has_handed_over) co_return obsolete();
    if (!started) co_return std::unexpected(started.error());
    const SegmentPtr& segment = *started;
    const Result<> uploaded = co_await tools_.bucket.upload(tools_.shard, *segment, local);
    if (!is_current()) co_return obsolete();
    if (!uploaded) co_return uploaded;
    attempts_.back().may_be_finished = true;
    const Result<> finished = co_await record(segment, SegmentState::copy_finished);
    if (finished)
        log::info("{}-{}: the offsets {} to {} are copied to remote storage ({} bytes)", segment->name.topic,
                  key_.second, local.start, segment->end - 1, local.size_bytes);
    co_return finished;
}

// While the store is down, each try would otherwise add records to the catalogue.
Task<Result<SegmentPtr>> TieredLog::start_copy(const storage::SegmentExport& local) {
    const std::uint64_t truncations = log().truncations();
    const auto earlier = std::ranges::find_if(attempts_, [&](const Attempt& attempt) {
        const SegmentPtr recorded = snapshot_.copies->find(attempt.segment->name);
        return recorded && recorded->state == SegmentState::copy_started && !attempt.may_be_finished &&
               attempt.truncations == truncations && recorded->name.start == local.start &&
               recorded->end == local.state.end;
    });
    if (earlier != attempts_.end()) {
        std::swap(*earlier, attempts_.back());
        co_return attempts_.back().segment;
    }
    const Uuid id = tools_.shard.random().uuid();
    const auto segment = std::make_shared<const tiering::RemoteSegment>(
        tiering::RemoteSegment{.name = {log().name().topic, key_.first, key_.second, local.start, id},
                               .size_bytes = local.size_bytes,
                               .end = local.state.end,
                               .max_timestamp = local.max_timestamp,
                               .epochs = epochs_within(local),
                               .may_have_aborts = local.transaction_index_bytes > 0});
    Result<> started = co_await verify(local, truncations);
    if (started) started = co_await record(segment, SegmentState::copy_started);
    if (!started) co_return std::unexpected(started.error());
    attempts_.push_back({segment, truncations});
    co_return segment;
}

// A damaged copy would let the other replicas release their intact segments. The only replica has nothing better, and
// its disk would fill. Readers verify each remote batch.
Task<Result<>> TieredLog::verify(const storage::SegmentExport& local, std::uint64_t truncations) {
    Result<> verified = co_await tools_.bucket.verify(tools_.shard, local);
    if (verified || !is_active() || log().truncations() != truncations) co_return verified;
    const metadata::Partition* state = tools_.node.view(tools_.shard).image->find_partition(key_.first, key_.second);
    if (verified.error().code != Errc::corrupt || state == nullptr || state->replicas.size() > 1)
        co_return std::unexpected(co_await leave_to_other_replica(std::move(verified).error()));
    log::error("{}; no other replica exists, so the segment is copied with its damage", verified.error().message);
    co_return Result<>();
}

Task<Error> TieredLog::leave_to_other_replica(Error damage) {
    const bool is_damage = damage.code == Errc::corrupt || damage.code == Errc::io;
    if (!is_damage || tools_.shard.now() < next_handover_at_) co_return damage;
    const Result<NodeId> leader = co_await hand_over(tools_.shard, tools_.node, key_);
    if (leader) next_handover_at_ = tools_.shard.now() + handover_interval;
    damage.message += leader ? fmt::format("; broker {} takes over as the leader, and copies its own segment", *leader)
                             : "; no other replica can take over: " + leader.error().message;
    co_return damage;
}

Task<Result<>> TieredLog::confirm_store() {
    std::vector<SegmentPtr> newest;
    for (const tiering::Link& link :
         committed_chain() | std::views::reverse | std::views::take(copies_that_identify_store))
        newest.push_back(link.segment);
    co_return co_await runtime::run_on(tools_.shard, tools_.first, [&] { return tools_.store_check.confirm(newest); });
}

Task<Result<>> TieredLog::record(SegmentPtr segment, SegmentState state) {
    const Result<CopiesSnapshot> recorded =
        co_await runtime::run_on(tools_.shard, tools_.first, [&] { return tools_.feed.record(segment, state); });
    if (!recorded) co_return std::unexpected(recorded.error());
    take(*recorded);
    co_return Result<>();
}

Task<Result<>> TieredLog::settle_attempts() {
    for (auto each = attempts_.begin(); each != attempts_.end() && snapshot_.copies && !is_closed_;) {
        const SegmentPtr recorded = snapshot_.copies->find(each->segment->name);
        if (recorded && recorded->state == SegmentState::copy_started) {
            ++each;
            continue;
        }
        // The objects of a copy that was finished before its deletion stay for the delay.
        const auto is_retained = [this, &each] { return tools_.feed.is_retained(*each->segment); };
        Result<bool> stays = true;
        if (!recorded) stays = co_await runtime::call_on(tools_.shard, tools_.first, is_retained);
        if (!stays) co_return std::unexpected(stays.error());
        if (!*stays)
            if (Result<> removed = co_await tools_.bucket.remove(tools_.shard, *each->segment); !removed)
                co_return removed;
        each = attempts_.erase(each);
    }
    co_return Result<>();
}

}  // namespace moldau::remote
