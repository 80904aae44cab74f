#include "retention_scan.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include <moldau/base/utc.h>

namespace moldau::storage {
namespace {

/// The active segment is closed and removed, too, where all of its records were deleted and it is at least so large.
/// Kafka leaves it, which may be segment.bytes for each partition of a topic that was emptied.
constexpr std::uint64_t least_removed_active_bytes = 1 << 20;

}  // namespace

Result<ExpiredSegments> RetentionScan::list_expired(Timestamp now, Offset limit, AgeBy age) const {
    const bool by_policy = config_.cleanup_delete;
    std::uint64_t size = 0;
    for (const auto& segment : segments_) size += segment->size_bytes();
    std::uint64_t excess = 0;
    if (by_policy && config_.retention_bytes >= 0 && size > static_cast<std::uint64_t>(config_.retention_bytes))
        excess = size - static_cast<std::uint64_t>(config_.retention_bytes);
    ExpiredSegments expired;
    for (; expired.count < segments_.size(); ++expired.count) {
        Segment& segment = *segments_[expired.count];
        const bool is_last = expired.count + 1 == segments_.size();
        const Offset end = is_last ? log_end_ : segments_[expired.count + 1]->base();
        if (end > limit || (is_last && segment.size_bytes() == 0)) break;
        std::string reason;
        if (end <= log_start_ && (!is_last || segment.size_bytes() >= least_removed_active_bytes)) {
            reason = fmt::format("all records are below the log start offset {}", log_start_);
        } else if (by_policy && excess > 0 && segment.size_bytes() <= excess) {
            reason = fmt::format("the log has {} bytes, more than retention.bytes={}", size, config_.retention_bytes);
        } else if (by_policy && config_.retention_ms >= 0 && age == AgeBy::records_or_file &&
                   now - segment.modified_at > config_.retention_ms) {
            reason = fmt::format("the file was last written at {}", utc(segment.modified_at));
        } else if (by_policy && config_.retention_ms >= 0 && end <= config_.held_from()) {
            MOLDAU_TRY(told, segment.retention_timestamp());
            if (now - told <= config_.retention_ms) break;
            MOLDAU_CHECK(segment.confirm_largest_timestamp(scratch_));
            MOLDAU_TRY(newest, segment.retention_timestamp());
            if (now - newest <= config_.retention_ms) break;
            reason = fmt::format("the newest record is from {}, longer ago than retention.ms={}", utc(newest),
                                 config_.retention_ms);
        } else {
            break;
        }
        expired.reason = std::move(reason);
        excess -= std::min(excess, segment.size_bytes());
    }
    return expired;
}

}  // namespace moldau::storage
