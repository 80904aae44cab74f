#include <algorithm>

#include <fmt/format.h>

#include <moldau/base/assert.h>
#include <moldau/base/log.h>
#include <moldau/storage/log.h>

#include "retention_scan.h"
#include "segment.h"

namespace moldau::storage {

Result<> Expiry::make_durable(runtime::Disk& disk) const {
    if (snapshot_at != no_offset) MOLDAU_CHECK(runtime::sync_file(disk, snapshot_path));
    auto synced = disk.sync_directory(directory);
    if (!synced && synced.error().code == Errc::not_found) return {};
    return synced;
}

void LogRetention::remove_expired_producers(Timestamp now) {
    producers_.remove_expired(now, log_.config().producer_id_expiration_ms);
}

// After a crash the log ends at the recovery point or behind it, and the producers of what is gone are those of a
// durable snapshot: there must be one that tells of them all, or everything must be durable, so that one can be made
// now.
Result<std::optional<Expiry>> LogRetention::find_expired(Timestamp now, Offset high_watermark) {
    if (files_.failure) return std::unexpected(*files_.failure);
    // Deleting the active segment would roll it, and the flush of a truncation syncs the active segment.
    if (log_.has_unsynced_truncation()) high_watermark = std::min(high_watermark, log_.log_end() - 1);
    const Offset surely_kept = log_.recovery_point() == log_.log_end() ? log_.log_end() : files_.snapshots.durable();
    // The leader's remote retention raises the log start instead, because it counts both tiers.
    LogConfig rules = log_.config();
    if (rules.tiering == Tiering::copying) rules.cleanup_delete = false;
    const RetentionScan scan(rules, files_.segments, log_.log_start(), log_.log_end(), files_.scratch);
    MOLDAU_TRY(expired, scan.list_expired(now, std::min(high_watermark, surely_kept)));
    const std::size_t count = expired.count;
    if (count == 0 && checkpoint_refused_) {
        MOLDAU_TRY(would_go, scan.list_expired(now, high_watermark));
        if (would_go.count > 0)
            return fail(checkpoint_refused_->code,
                        fmt::format("{}: retention must write a checkpoint before it deletes segments, but cannot: {}",
                                    files_.directory, checkpoint_refused_->message));
    }
    if (count == 0) return std::nullopt;
    if (count == files_.segments.size()) MOLDAU_CHECK(log_.roll(now));
    Expiry due{.new_start = std::max(log_.log_start(), files_.segments[count]->base()),
               .directory = files_.directory,
               .reason = std::move(expired.reason)};
    if (files_.snapshots.durable() >= due.new_start) return due;
    MOLDAU_CHECK(files_.snapshots.write(producers_, log_.log_end(), files_.directory_dirty));
    due.snapshot_at = log_.log_end();
    due.snapshot_path = files_.snapshots.path_of(log_.log_end());
    return due;
}

void LogRetention::let_go(const Expiry& expiry) {
    files_.snapshots.on_synced(expiry.snapshot_at);
    const Offset first = files_.segments.front()->base();
    const Offset end = std::min(expiry.new_start, log_.log_end());
    log::info("{}-{}: retention deletes the segments with the offsets {} to {}: {}", log_.name().topic,
              log_.name().partition, first, end - 1, expiry.reason);
    static_cast<void>(log_.advance_log_start(end));
}

Result<std::vector<std::string>> LogRetention::delete_expired(std::size_t most_segments) {
    if (files_.failure) return std::unexpected(*files_.failure);
    files_.settled = false;
    std::vector<std::string> files;
    for (; most_segments > 0 && files_.segments.size() > 1 && files_.segments[1]->base() <= log_.log_start();
         --most_segments) {
        Segment& segment = *files_.segments.front();
        if (log_.compaction.is_replacing(segment.base())) break;
        if (auto renamed = segment.mark_deleted(files); !renamed) {
            if (files.empty()) return std::unexpected(std::move(renamed).error());
            // The caller has those before to remove; the next time begins here.
            log::warn("{}: segment {} is not deleted yet: {}", files_.directory, segment.base(),
                      renamed.error().message);
            break;
        }
        if (files_.snapshots.offsets().contains(segment.base())) files_.snapshots.remove(segment.base());
        files_.segments.erase(files_.segments.begin());
        files_.directory_dirty = true;
    }
    return files;
}

void LogRetention::check_invariants() const {
    MOLDAU_ASSERT(!checkpoint_refused_ || is_shortage(*checkpoint_refused_));
    MOLDAU_ASSERT(files_.snapshots.durable() <= log_.log_end());
}

}  // namespace moldau::storage
