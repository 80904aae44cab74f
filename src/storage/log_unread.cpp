#include <algorithm>
#include <set>

#include <moldau/storage/log.h>

#include "batch_scanner.h"
#include "segment.h"

namespace moldau::storage {
namespace {

constexpr int max_skipped_batches = 100;
constexpr double nearly_expired_share = 0.8;

}  // namespace

Result<std::optional<UnreadRecord>> UnreadSearch::find_first(Offset from, Offset end, Timestamp now) const {
    std::set<ProducerId> aborting;  // until their markers
    from = std::max(from, log_.local_start());
    for (int skipped = 0; from < end; ++skipped) {
        MOLDAU_TRY(place, files_.locate(from));
        if (!place || place->batch.base_offset >= end) break;
        const BatchPlace found = place->batch;
        Segment& segment = *files_.segments[place->segment];
        MOLDAU_TRY(file, segment.file());
        BatchScanner scanner(*file, found.position, found.position + found.size_bytes, BatchScanner::Depth::headers,
                             files_.scratch);
        if (!scanner.next())
            return fail(Errc::corrupt,
                        fmt::format("{}: offset {} cannot be read from its segment", files_.directory, from));
        const protocol::BatchView& batch = scanner.batch();
        const Offset offset = std::max(std::exchange(from, found.last_offset + 1), found.base_offset);
        if (batch.is_control()) aborting.erase(batch.producer_id());
        const bool may_skip = skipped < max_skipped_batches;
        if (batch.is_control() && (may_skip || from >= end)) continue;
        if (batch.count() == 0 && may_skip) continue;
        if (may_skip && batch.is_transactional() && !aborting.contains(batch.producer_id())) {
            const LogSlice slice{.file = file,
                                 .position = found.position,
                                 .size_bytes = found.size_bytes,
                                 .first_offset = found.base_offset,
                                 .segment_base = segment.base(),
                                 .check = nullptr};
            MOLDAU_TRY(aborted, log_.aborted_in(slice, {.from = offset, .up_to = from}));
            for (const AbortedTransaction& each : aborted)
                if (each.first_offset <= offset) aborting.insert(each.producer_id);
        }
        if (may_skip && batch.is_transactional() && aborting.contains(batch.producer_id())) continue;
        const Timestamp time = batch.max_timestamp() < Timestamp(0) ? segment.modified_at : batch.max_timestamp();
        const Timestamp arrival = arrivals_.estimate(found.base_offset, time, std::min(now, segment.modified_at));
        MOLDAU_TRY(left_ms, time_until_deletion(place->segment, now));
        return UnreadRecord{offset, time, arrival, files_.end_of(place->segment, log_.log_end()), left_ms};
    }
    return std::nullopt;
}

UnreadRecord UnreadSearch::describe_remote(Offset offset, TimestampAndOffset copy, Timestamp now) const {
    UnreadRecord record{offset, copy.timestamp, arrivals_.estimate(offset, copy.timestamp, now), copy.offset};
    const std::int64_t age_ms = now - copy.timestamp;
    if (log_.config().retention_ms >= 0 &&
        static_cast<double>(age_ms) >= nearly_expired_share * static_cast<double>(log_.config().retention_ms))
        record.deleted_in_ms = std::max<std::int64_t>(log_.config().retention_ms - age_ms, 0);
    return record;
}

Result<std::optional<std::int64_t>> UnreadSearch::time_until_deletion(std::size_t segment, Timestamp now) const {
    std::optional<std::int64_t> left_ms;
    if (!log_.config().cleanup_delete) return left_ms;
    const auto consider = [&left_ms](double used_share, std::int64_t passed_ms) {
        if (used_share < nearly_expired_share) return;
        const double rest_ms = std::max(static_cast<double>(passed_ms) * (1 / used_share - 1), 0.0);
        left_ms = std::min(left_ms.value_or(INT64_MAX), static_cast<std::int64_t>(rest_ms));
    };
    const auto share = [](auto used, std::int64_t limit) {
        return static_cast<double>(used) / static_cast<double>(std::max<std::int64_t>(limit, 1));
    };
    if (log_.config().retention_ms >= 0) {
        MOLDAU_TRY(newest, files_.segments[segment]->retention_timestamp());
        consider(share(now - newest, log_.config().retention_ms), now - newest);
    }
    // The log is assumed to grow as fast as it has since the segment was closed.
    if (log_.config().retention_bytes >= 0)
        consider(share(files_.bytes_from(files_.end_of(segment, log_.log_end())), log_.config().retention_bytes),
                 now - files_.segments[segment]->modified_at);
    return left_ms;
}

Result<std::optional<TimestampAndOffset>> UnreadSearch::find_next_to_expire() const {
    if (!log_.config().cleanup_delete || log_.config().retention_ms < 0 || log_.config().tiering == Tiering::copying ||
        log_.log_start() >= log_.log_end())
        return std::nullopt;
    const std::size_t oldest = files_.index_of(log_.local_start());
    MOLDAU_TRY(newest, files_.segments[oldest]->retention_timestamp());
    return TimestampAndOffset{newest,
                              oldest + 1 == files_.segments.size() ? no_offset : files_.end_of(oldest, log_.log_end())};
}

}  // namespace moldau::storage
