#include "backup/packer.h"

#include <algorithm>

#include <moldau/backup/names.h>
#include <moldau/base/crc32c.h>
#include <moldau/metadata/tiered_topics.h>
#include <moldau/metadata/topic_name.h>
#include <moldau/runtime/by_shard.h>
#include <moldau/storage/stored_batch.h>

namespace moldau::remote {

using protocol::ErrorCode;
using runtime::Task;

namespace {

using PackResponse = protocol::BackUpRecordsResponse;
using Wanted = protocol::BackUpRecordsRequest::WantedPartition;
using PartitionPtr = std::shared_ptr<replication::Partition>;

constexpr std::size_t max_pack_read_bytes = 4 << 20;
/// As for ListOffsets.
constexpr runtime::Duration time_for_pack_followers = std::chrono::milliseconds(500);
constexpr runtime::Duration pack_confirmation_timeout = std::chrono::seconds(3);
constexpr runtime::Duration longest_pack_throttle_wait = std::chrono::seconds(30);

struct Pack {
    std::size_t max_bytes = 0;      ///< 0: the partitions are only reported. One batch may exceed it
    std::size_t rewrite_bytes = 0;  ///< left for rewrites, which must not delay new records
    Bytes bytes{};
};

/// Returns true if the first batch of `slice` shows that the log has other records before `wanted.end` than the backup.
/// Waits for the device.
bool has_other_batch(const storage::LogSlice& slice, const Wanted& wanted) {
    Bytes read(slice.size_bytes);
    if (!slice.file->read_at(read, slice.position)) return false;
    const protocol::ParsedBatch parsed = protocol::parse_batch(read);
    if (parsed.status != protocol::BatchStatus::whole || parsed.batch.may_be_compacted() ||
        parsed.batch.base_offset() >= wanted.end || !storage::StoredBatch(parsed.batch.bytes()).crc_ok())
        return false;
    return parsed.batch.next_offset() != wanted.end || parsed.batch.crc() != wanted.last_crc;
}

/// Appends the whole batches of `slice` to the pack and to `run`. Waits for the device.
Result<> append_slice(storage::LogSlice slice, Bytes& pack, PackResponse::Run& run) {
    if (const auto check = std::exchange(slice.check, nullptr)) MOLDAU_CHECK(check->run(slice));
    Bytes read(slice.size_bytes);
    MOLDAU_TRY(count, slice.file->read_at(read, slice.position));
    const std::int64_t size_before = run.size_bytes;
    for (ByteView rest = ByteView(read).first(count); !rest.empty();) {
        const protocol::ParsedBatch parsed = protocol::parse_batch(rest);
        if (parsed.status == protocol::BatchStatus::corrupt || parsed.size_bytes > rest.size()) break;
        const storage::StoredBatch stored(rest.first(parsed.size_bytes));
        const protocol::BatchView batch = stored.view();
        if (!stored.crc_ok() || batch.next_offset() <= run.end) break;
        run.has_holes = run.has_holes || batch.base_offset() > run.end || batch.count() <= batch.last_offset_delta();
        run.end = batch.next_offset();
        run.last_epoch = batch.partition_leader_epoch();
        run.last_crc = batch.may_be_compacted() ? -1 : std::int64_t{batch.crc()};
        run.max_timestamp = std::max(run.max_timestamp, batch.max_timestamp());
        run.size_bytes += std::ssize(stored.bytes());
        run.crc = crc32c(stored.bytes(), run.crc);
        pack.insert(pack.end(), stored.bytes().begin(), stored.bytes().end());
        rest = rest.subspan(parsed.size_bytes);
    }
    if (run.size_bytes == size_before)
        return fail(Errc::corrupt, fmt::format("the batch at offset {} is damaged", run.end));
    return {};
}

/// Serves one partition of a request, on its shard.
class PartitionPacker {
 public:
    PartitionPacker(runtime::Disk& disk, replication::Partition& partition, const Wanted& wanted, Pack& pack)
        : disk_(disk), partition_(partition), log_(partition.log()), wanted_(wanted), pack_(pack) {}

    Task<PackResponse::PartitionState> serve(runtime::TimePoint since) {
        // A former leader would report a log that lacks committed records.
        state_.error_code = co_await partition_.confirm_leadership(
            {since, since + pack_confirmation_timeout, since + time_for_pack_followers});
        if (state_.error_code == ErrorCode::none) state_.error_code = report();
        if (state_.error_code == ErrorCode::none && !state_.is_diverged && wanted_.last_crc >= 0)
            state_.is_diverged = co_await has_other_records();
        if (state_.error_code != ErrorCode::none || state_.is_diverged || pack_.max_bytes == 0) co_return state_;
        Offset end = wanted_.end;
        if (wanted_.rewrite_from != no_offset && pack_.rewrite_bytes > 0) {
            const std::size_t size_before = pack_.bytes.size();
            // If it fails, the earlier extents stay.
            static_cast<void>(
                co_await add_run(wanted_.rewrite_from, std::min(pack_.max_bytes, size_before + pack_.rewrite_bytes)));
            pack_.rewrite_bytes -= std::min(pack_.rewrite_bytes, pack_.bytes.size() - size_before);
            if (!state_.runs.empty()) end = std::max(end, state_.runs.back().end);
        }
        const Result<bool> is_current = co_await add_run(end, pack_.max_bytes);
        state_.is_current = is_current.value_or(false);
        if (!is_current) {
            state_.error_code = ErrorCode::kafka_storage_error;
            state_.error_message = protocol::error_text(is_current.error().message);
        }
        co_return state_;
    }

 private:
    ErrorCode report() {
        const replication::OffsetOutcome latest = partition_.find_offset(replication::latest_query, no_leader_epoch,
                                                                         replication::Isolation::read_uncommitted);
        if (latest.error != ErrorCode::none) return latest.error;
        state_.high_watermark = latest.offset;
        state_.log_start = state_.copied_end = log_.log_start();
        if (storage::has_remote_part(log_.config().tiering)) {
            const std::shared_ptr<replication::RemoteLog> remote = partition_.tiering.remote();
            const std::optional<Offset> copied_end = remote ? remote->copied_end() : std::nullopt;
            if (!copied_end) return ErrorCode::offset_not_available;
            // The later segments of a tiering that ends are being deleted.
            state_.copied_end = log_.config().tiering == storage::Tiering::ending ? log_.local_start() : *copied_end;
            for (const auto& [epoch, start] : log_.epochs().entries())
                if (start >= state_.copied_end) state_.later_epochs.push_back({epoch, start});
        }
        if (state_.copied_end > state_.log_start)
            state_.copied_epoch = log_.epochs().epoch_of(state_.copied_end - 1).value_or(no_leader_epoch);
        state_.local_bytes =
            static_cast<std::int64_t>(log_.files().bytes_from(log_.files().segment_base(state_.copied_end)));
        const std::optional<LeaderEpoch> epoch = log_.epochs().epoch_of(wanted_.end - 1);
        state_.is_diverged = wanted_.end > log_.log_end() ||
                             (wanted_.last_epoch != no_leader_epoch && epoch && epoch != wanted_.last_epoch);
        return ErrorCode::none;
    }

    /// Copies of a cluster's disks use the same leader epochs.
    Task<bool> has_other_records() {
        if (wanted_.end <= log_.local_start()) co_return false;
        const Result<storage::LogSlice> slice =
            log_.read({.from = wanted_.end - 1, .max_bytes = 1, .up_to = log_.log_end(), .at_least_one = true});
        if (!slice || !slice->file) co_return false;
        co_return co_await runtime::run_blocking(disk_, partition_.shard(),
                                                 [&] { return has_other_batch(*slice, wanted_); });
    }

    /// Adds batches while the pack is smaller than `max_bytes`. Returns whether they reach the high watermark.
    Task<Result<bool>> add_run(Offset from, std::size_t max_bytes) {
        PackResponse::Run run;
        run.start = run.end = from;
        run.position = std::ssize(pack_.bytes);
        const Result<bool> is_current = co_await read_on(run, max_bytes);
        if (!is_unchanged()) co_return fail(Errc::would_block, "its leader has changed");
        if (run.size_bytes > 0) state_.runs.push_back(run);
        co_return is_current;
    }

    Task<Result<bool>> read_on(PackResponse::Run& run, std::size_t max_bytes) {
        while (is_unchanged()) {
            // Compaction may have removed records of the run for later ones in any closed segment.
            const Offset end = std::max(state_.high_watermark,
                                        std::min(log_.files().active_segment_base(), partition_.high_watermark()));
            if (run.end >= end) co_return true;
            if (pack_.bytes.size() >= max_bytes) break;
            // The backup has the log start from before it read the groups' offsets.
            Result<storage::LogSlice> slice =
                log_.read({.from = run.end,
                           .max_bytes = std::min(max_pack_read_bytes, max_bytes - pack_.bytes.size()),
                           .up_to = end,
                           .at_least_one = true,
                           .reads_deleted = true});
            if (!slice) co_return std::unexpected(slice.error());
            if (slice->size_bytes == 0) co_return true;
            const Result<> appended = co_await runtime::run_blocking(
                disk_, partition_.shard(), [&] { return append_slice(std::move(*slice), pack_.bytes, run); });
            if (!appended) co_return std::unexpected(appended.error());
        }
        co_return false;
    }

    bool is_unchanged() const {
        return epoch_ && partition_.led_epoch() == epoch_ && log_.truncations() == truncations_;
    }

    runtime::Disk& disk_;
    replication::Partition& partition_;
    const storage::Log& log_;
    const Wanted& wanted_;
    Pack& pack_;
    const std::optional<LeaderEpoch> epoch_ = partition_.led_epoch();
    const std::uint64_t truncations_ = log_.truncations();
    PackResponse::PartitionState state_;
};

Task<PackResponse::PartitionState> pack_partition(runtime::Disk& disk, PartitionPtr partition, const Wanted& wanted,
                                                  Pack& pack, runtime::TimePoint since) {
    PartitionPacker packer(disk, *partition, wanted, pack);
    co_return co_await packer.serve(since);
}

PackResponse pack_error(ErrorCode error, std::string_view message) {
    PackResponse response;
    response.error_code = error;
    response.error_message = protocol::error_text(message);
    return response;
}

}  // namespace

Task<PackResponse> Packer::serve(const protocol::BackUpRecordsRequest& request) {
    const runtime::Gate::Hold hold = requests_.enter();
    if (!hold) co_return pack_error(ErrorCode::broker_not_available, "it stops");
    const bool packs = request.pack_time != no_timestamp;
    Pack pack;
    if (packs) {
        // A backlog of segments must not keep the backups from naming those that are copied.
        const metadata::TopicPtr catalogue = node_.view(shard_).image->find_topic(metadata::remote_metadata_topic);
        bool may_upload = catalogue && std::ranges::all_of(request.partitions, [&catalogue](const Wanted& each) {
                              return each.topic_id == catalogue->id;
                          });
        if (!may_upload) may_upload = co_await await_throttle();
        if (!may_upload)
            co_return pack_error(ErrorCode::throttling_quota_exceeded,
                                 "its uploads exceed remote.log.manager.copy.max.bytes.per.second");
        if (std::exchange(is_packing_, true))
            co_return pack_error(ErrorCode::request_timed_out, "it still waits for the store with an earlier pack");
        pack = {bucket_.options().max_pack_bytes, bucket_.options().max_pack_bytes / 2};
    }
    std::vector<node::FoundPartition> found;
    std::vector<PartitionPtr> own;
    for (const Wanted& wanted : request.partitions) {
        const node::View& view = node_.view(shard_);
        const metadata::TopicPtr topic = view.image->find_topic(wanted.topic_id);
        found.push_back(topic ? view.find(*topic, wanted.partition_index, node_.options().id)
                              : node::FoundPartition{nullptr, ErrorCode::unknown_topic_id});
        if (found.back().partition) own.push_back(found.back().partition);
    }
    const runtime::TimePoint since = shard_.now();
    co_await runtime::by_shard(
        shard_, {"confirming leaders for a backup", std::chrono::microseconds(2)}, std::move(own),
        [](const PartitionPtr& each) -> runtime::Shard& { return each->shard(); },
        [since](const std::vector<PartitionPtr>& partitions) {
            for (const PartitionPtr& each : partitions) each->request_confirmation(since);
        });
    PackResponse response;
    for (std::size_t i = 0; i < found.size(); ++i) {
        PackResponse::PartitionState& state = response.partitions.emplace_back();
        state.error_code = found[i].error;
        if (!found[i].partition) continue;
        state = co_await runtime::run_on(shard_, found[i].partition->shard(), [&] {
            return pack_partition(node_.disk(), found[i].partition, request.partitions[i], pack, since);
        });
    }
    found.clear();
    response.pack_bytes = std::ssize(pack.bytes);
    Result<> uploaded;
    if (!pack.bytes.empty()) uploaded = co_await upload(request, pack.bytes);
    if (packs) is_packing_ = false;
    co_return uploaded ? std::move(response) : pack_error(ErrorCode::kafka_storage_error, uploaded.error().message);
}

Task<bool> Packer::await_throttle() {
    constexpr runtime::Duration step = std::chrono::milliseconds(100);
    const runtime::TimePoint deadline = shard_.now() + longest_pack_throttle_wait;
    while (bucket_.traffic().uploads.wait_time(shard_.now()) > runtime::Duration()) {
        if (shard_.now() >= deadline || !requests_.enter()) co_return false;
        co_await runtime::sleep_until(shard_, shard_.now() + step);
    }
    co_return true;
}

Task<Result<>> Packer::upload(const protocol::BackUpRecordsRequest& request, const Bytes& pack) {
    if (metadata::has_written_backups(*node_.view(shard_).image, request.owner))
        MOLDAU_CO_CHECK(co_await bucket_.find_backups(shard_, request.owner));
    bucket_.traffic().uploads.record(pack.size(), shard_.now());
    const backup::PackName name{request.pack_time, request.pack_nonce};
    co_return co_await bucket_.write_pack(shard_, name.key(request.owner), pack);
}

}  // namespace moldau::remote
