#include <algorithm>
#include <iterator>
#include <utility>

#include <moldau/base/log.h>
#include <moldau/runtime/file_removal.h>
#include <moldau/storage/log_names.h>
#include <moldau/storage/snapshot_set.h>

namespace moldau::storage {

std::string SnapshotSet::path_of(Offset end) const {
    return runtime::join_path(directory_, offset_file_name(end, suffix::snapshot));
}

void SnapshotSet::keep_only(Offset end) {
    std::erase_if(offsets_, [end](Offset each) { return each != end; });
}

Result<bool> SnapshotSet::load_newest(ProducerState& producers, Offset first_base, bool& directory_dirty) {
    while (!offsets_.empty()) {
        const Offset newest = *offsets_.rbegin();
        if (newest < first_base) return false;  // records after it were deleted
        const std::string path = path_of(newest);
        auto content = runtime::read_whole(disk_, path);
        if (!content && content.error().code != Errc::not_found) return std::unexpected(std::move(content).error());
        if (content) {
            const auto decoded = producers.decode_snapshot(*content, newest);
            if (decoded) return true;
            log::warn(
                "{}: {}; the file is deleted, and the producers' state is rebuilt from an older snapshot or from the "
                "log",
                path, decoded.error().message);
            MOLDAU_CHECK(disk_.remove(path));
            directory_dirty = true;
        }
        offsets_.erase(newest);
    }
    return false;
}

Result<> SnapshotSet::write(ProducerState& producers, Offset log_end, bool& directory_dirty) {
    // One that is durable is not put at risk.
    if (offsets_.contains(log_end)) return {};
    producers.set_end_offset(log_end);
    MOLDAU_CHECK(runtime::overwrite(disk_, path_of(log_end), producers.encode_snapshot()));
    offsets_.insert(log_end);
    bytes_since_newest_ = 0;
    directory_dirty = true;
    return {};
}

Result<> SnapshotSet::write_soon(ProducerState& producers, Offset log_end, bool& directory_dirty) {
    constexpr std::size_t max_producers_at_once = 10'000;
    if (producers.producers().size() <= max_producers_at_once) return write(producers, log_end, directory_dirty);
    producers.set_end_offset(log_end);
    deferred_.push_back({path_of(log_end), producers});
    return {};
}

// One at the log's end waits, because write() may write the same file while the flush runs.
void SnapshotSet::add_deferred_to(FlushJob& job) {
    for (FlushJob::Snapshot& each : std::exchange(deferred_, {})) {
        const Offset end = each.producers.end_offset();
        if (!offsets_.contains(end)) (end < job.covers_to ? job.roll_snapshots : deferred_).push_back(std::move(each));
    }
}

void SnapshotSet::finish_deferred(const FlushJob& job, bool are_valid) {
    for (const FlushJob::Snapshot& each : job.roll_snapshots)
        are_valid ? on_found(each.producers.end_offset()) : remove(each.producers.end_offset());
}

// To encode many producers takes time: no more of it than for the bytes that were appended meanwhile. A
// start reads what is behind the newest snapshot, which no checkpoint leaves before the active segment's first batch.
void SnapshotSet::add_to(FlushJob& job, ProducerState& producers, Offset active_base) {
    const bool has_one = !offsets_.empty() && *offsets_.rbegin() >= active_base;
    if (!has_one || bytes_since_newest_ >= producers.max_snapshot_bytes()) {
        producers.set_end_offset(job.covers_to);
        // From now on a roll at the same end leaves it alone.
        if (offsets_.insert(job.covers_to).second) job.snapshot = {path_of(job.covers_to), producers};
        bytes_since_newest_ = 0;
    }
    job.newest_snapshot = *offsets_.rbegin();
    if (durable_ < active_base) job.snapshot_to_sync = path_of(job.newest_snapshot);
}

void SnapshotSet::on_synced(Offset end) {
    durable_ = std::max(durable_, end);
}

void SnapshotSet::remove(Offset end) {
    offsets_.erase(end);
    if (const Result<> removed = runtime::remove_without_waiting(disk_, path_of(end)); !removed)
        log::warn("{}: a producer snapshot that is not needed stays, because it cannot be deleted: {}", directory_,
                  removed.error().message);
}

void SnapshotSet::remove_superseded(Offset newest, const std::function<bool(Offset)>& is_segment_base) {
    for (auto each = offsets_.begin(); each != offsets_.end() && *each < newest;) {
        if (*each == durable_ || is_segment_base(*each)) {
            ++each;
            continue;
        }
        remove(*each++);
    }
}

Result<> SnapshotSet::remove_after(Offset end, bool& directory_dirty) {
    if (durable_ > end) durable_ = no_offset;
    std::erase_if(deferred_, [end](const FlushJob::Snapshot& each) { return each.producers.end_offset() > end; });
    while (!offsets_.empty() && *offsets_.rbegin() > end) {
        MOLDAU_CHECK(runtime::remove_if_exists(disk_, path_of(*offsets_.rbegin())));
        offsets_.erase(std::prev(offsets_.end()));
        directory_dirty = true;
    }
    return {};
}

}  // namespace moldau::storage
