#include "log_truncator.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include <fmt/format.h>

#include <moldau/base/log.h>
#include <moldau/base/plural.h>

namespace moldau::node {
namespace {

using replication::Partition;
using runtime::Task;

/// Further truncations of one round share a line of the log.
constexpr std::size_t max_logged_truncations = 10;

/// The batches of a tail that are in one segment.
struct TailPiece {
    storage::LogSlice slice;
    Offset end;
};

Result<TailPiece> read_tail_piece(const storage::Log& log, Offset from) {
    // Retention and compaction continue while a tail is saved.
    MOLDAU_TRY(slice,
               log.read({.from = std::max(from, log.local_start()), .max_bytes = SIZE_MAX, .up_to = log.log_end()}));
    const Offset end = slice.file ? log.segment_end(slice.segment_base) : log.log_end();
    return TailPiece{std::move(slice), end};
}

}  // namespace

struct LogTruncator::TruncationJob {
    Truncation request;
    replication::FollowerPosition before{};
    storage::TruncationPoint point{};
    Offset tail_start = no_offset;  ///< where the records begin that the leader lacks
    Result<> outcome{};             ///< Errc::closed: the truncation is obsolete

    const storage::TopicPartition& name() const { return request.partition->log().name(); }
    Offset first_removed() const { return std::max(tail_start, before.log_start); }
    /// False for a log that restarts after its end: the leader has deleted these records on purpose.
    bool removes_committed_records() const { return first_removed() < before.high_watermark; }

    void add_limits(storage::Checkpoints& limits) const {
        // A power cut may leave any of the segments that are replaced, or none.
        const Offset intact_end = point.replaces_all_segments ? Offset(0) : point.end;
        // The queue may also hold an obsolete truncation of this partition.
        const auto limit = [this](storage::OffsetsByPartition& offsets, Offset offset) {
            Offset& entry = offsets.try_emplace(name(), offset).first->second;
            entry = std::min(entry, offset);
        };
        limit(limits.recovery_points, intact_end);
        limit(limits.high_watermarks, intact_end);
        limit(limits.first_dirty, intact_end);
        limit(limits.log_starts, point.end);
    }

    std::string description() const {
        if (point.end > before.next)
            return fmt::format("replica {}-{} ended at offset {} and restarts empty at {}: {}", name().topic,
                               name().partition, before.next, point.end, request.reason);
        return fmt::format("replica {}-{} is truncated from offset {} to {} (high watermark {}): {}", name().topic,
                           name().partition, before.next, point.end, before.high_watermark, request.reason);
    }

    // On the partition's shard.

    Result<> check_current() const {
        if (request.partition->copying.may_truncate_in(request.epoch) &&
            request.partition->log().log_end() == before.next)
            return {};
        return fail(Errc::closed, "the replica has another leader");
    }
    Result<> plan() {
        if (request.partition->copying.may_truncate_in(request.epoch)) before = request.partition->copying.position();
        // A new leader does not know yet how much of its log is committed.
        if (request.partition->copying.copies_in(request.epoch)) before.high_watermark = before.next;
        MOLDAU_CHECK(check_current());
        MOLDAU_TRY(found, request.partition->log().find_truncation_point(request.end));
        point = found;
        tail_start = std::max(found.end, request.partition->log().local_start());
        if (!may_lack_older_values()) return {};
        MOLDAU_TRY(whole, request.partition->log().find_truncation_point(before.log_start));
        point = whole;
        return {};
    }
    /// Compaction may have removed older values in favour of the tail's. A mirrored topic then copies its log again.
    bool may_lack_older_values() const {
        const storage::Log& log = request.partition->log();
        return log.config().cleanup_compact && log.config().foreign_end > LeaderEpoch(0) &&
               tail_start > before.log_start && tail_start < log.files().active_segment_base() &&
               tail_start < std::max(before.high_watermark, log.compaction.first_dirty());
    }
    Result<> apply() const {
        MOLDAU_CHECK(check_current());
        const Offset first_remote = std::max(request.end, before.log_start);
        if (const Offset local_start = request.partition->log().local_start(); first_remote < local_start)
            log::error(
                "replica {}-{} gives up the offsets {} to {}, which are only in remote storage, and saves no tail of "
                "them: {}",
                name().topic, name().partition, first_remote, local_start - 1, request.reason);
        return request.partition->copying.truncate(point.end, request.epoch);
    }
};

Task<std::vector<Truncation>> LogTruncator::truncate(runtime::Shard& home, std::vector<Truncation> truncations) {
    return runtime::run_on(home, shard_, [this, truncations = std::move(truncations)]() mutable {
        return run_truncations(std::move(truncations));
    });
}

Task<std::vector<Truncation>> LogTruncator::run_truncations(std::vector<Truncation> truncations) {
    std::vector<TruncationJob> jobs;
    jobs.reserve(truncations.size());
    for (Truncation& each : truncations) jobs.push_back({std::move(each)});
    for (TruncationJob& job : jobs) {
        job.outcome = co_await on_shard(shard_, *job.request.partition, [&job](Partition&) { return job.plan(); });
        if (job.outcome && job.removes_committed_records()) co_await save_tail(job);
        co_await runtime::yield(shard_);
    }
    for (TruncationJob& job : jobs)
        if (job.outcome) queued_truncations_.push_back(&job);
    // Within one turn: a checkpoint that was collected before must not be written between the two steps.
    co_await checkpoints_.take_turn();
    if (!queued_truncations_.empty()) co_await truncate_queued();
    checkpoints_.end_turn();
    std::vector<Truncation> failed;
    bool has_warned = false;
    for (TruncationJob& job : jobs) {
        if (job.outcome || job.outcome.error().code == Errc::closed) continue;
        if (!job.request.partition->copying.has_unsaved_tail() && !std::exchange(has_warned, true))
            log::warn("cannot truncate replica {}-{} yet: {}", job.name().topic, job.name().partition,
                      job.outcome.error().message);
        failed.push_back(std::move(job.request));
    }
    co_return failed;
}

Task<void> LogTruncator::save_tail(TruncationJob& job) {
    while (is_saving_tail_) co_await tail_saved_.wait();
    is_saving_tail_ = true;
    const storage::SavedTail tail{.partition = job.name(),
                                  .first = job.first_removed(),
                                  .end = job.before.next,
                                  .high_watermark = job.before.high_watermark,
                                  .saved_at = shard_.clock().wall_time()};
    storage::TailWriter writer(disk_, directory_.path(), tail);
    const Result<std::string> id = co_await write_tail(job, writer);
    // If this fails too, the next tail or the next start replaces the file.
    if (!id) co_await runtime::run_blocking(disk_, shard_, [&writer] { static_cast<void>(writer.abandon()); });
    is_saving_tail_ = false;
    tail_saved_.notify_all();

    const std::string conflict =
        fmt::format("replica {}-{} has committed records that its leader lacks ({}; the high watermark here is {})",
                    job.name().topic, job.name().partition, job.request.reason, tail.high_watermark);
    if (id) {
        log::error("{}. The offsets {} to {} are saved as tail {}: see 'moldau storage tails --help'", conflict,
                   tail.first, tail.end - 1, *id);
        co_return;
    }
    job.outcome = std::unexpected(id.error());
    if (id.error().code == Errc::closed) co_return;
    if (id.error().code == Errc::io) directory_.set_offline(id.error());
    const bool is_new = co_await on_shard(shard_, *job.request.partition, [&job](Partition& partition) {
        return job.check_current() && partition.copying.mark_tail_unsaved();
    });
    if (is_new)
        log::error("{}. It stops following until it can save the offsets {} to {}: {}", conflict, tail.first,
                   tail.end - 1, id.error().message);
}

Task<Result<std::string>> LogTruncator::write_tail(TruncationJob& job, storage::TailWriter& writer) {
    if (directory_.is_offline()) co_return std::unexpected(directory_.offline_reason());
    if (!directory_.has_room(false, job.point.removed_bytes))
        co_return fail(Errc::no_space, fmt::format("{} has no room for {} bytes; free space there", directory_.path(),
                                                   job.point.removed_bytes));
    for (Offset next = job.first_removed(); next < job.before.next;) {
        if (closing_) co_return fail(Errc::closed, "the broker stops");
        const auto piece =
            co_await on_shard(shard_, *job.request.partition, [&job, next](Partition& partition) -> Result<TailPiece> {
                MOLDAU_CHECK(job.check_current());
                return read_tail_piece(partition.log(), next);
            });
        if (!piece) co_return std::unexpected(piece.error());
        const storage::LogSlice& slice = piece->slice;
        if (!slice.file) break;
        directory_.note_appended(slice.size_bytes);
        const Result<> copied = co_await runtime::run_blocking(
            disk_, shard_, [&writer, &slice] { return writer.append(*slice.file, slice.position, slice.size_bytes); });
        if (!copied) co_return std::unexpected(copied.error());
        next = piece->end;
    }
    co_return co_await runtime::run_blocking(disk_, shard_, [&writer] { return writer.finish(); });
}

Task<void> LogTruncator::truncate_queued() {
    const std::vector<TruncationJob*> jobs = std::exchange(queued_truncations_, {});
    storage::Checkpoints limits;
    for (const TruncationJob* job : jobs) job->add_limits(limits);
    const Result<> lowered = co_await checkpoints_.lower(limits);
    std::size_t truncated = 0;
    std::uint64_t unlogged_bytes = 0;
    for (TruncationJob* job : jobs) {
        job->outcome = lowered;
        if (!lowered) continue;
        job->outcome = co_await on_shard(shard_, *job->request.partition, [job](Partition&) { return job->apply(); });
        co_await runtime::yield(shard_);
        if (!job->outcome || job->point.end == job->before.next) continue;
        if (++truncated <= max_logged_truncations) {
            log::info("{}", job->description());
        } else {
            log::debug("{}", job->description());
            unlogged_bytes += job->point.removed_bytes;
        }
    }
    if (truncated > max_logged_truncations)
        log::info("{} truncated to match the leader, by {} bytes in all",
                  counted(truncated - max_logged_truncations, "more replica is", "more replicas are"), unlogged_bytes);
}

}  // namespace moldau::node
