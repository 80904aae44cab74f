#pragma once
// The producer snapshots of one log: which files exist, which one is durable, and when the next is due. A snapshot is
// named by the log end at which it was taken. Owned by the log, and used on its shard.
//
// Nothing is synced here. Functions with `directory_dirty` set it if the next flush must sync the directory.

#include <cstddef>
#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <vector>

#include <moldau/runtime/disk.h>
#include <moldau/storage/flush_job.h>
#include <moldau/storage/producer_state.h>

namespace moldau::storage {

class SnapshotSet {
 public:
    /// Requires: `directory` outlives this object.
    SnapshotSet(runtime::Disk& disk, const std::string& directory) : disk_(disk), directory_(directory) {}

    /// Returns the snapshots that exist, or that a flush in flight writes.
    const std::set<Offset>& offsets() const { return offsets_; }
    /// Returns the newest one that is known to be durable, or no_offset.
    Offset durable() const { return durable_; }
    std::string path_of(Offset end) const;

    // Recovery.
    void on_found(Offset end) { offsets_.insert(end); }
    /// Forgets all others. The caller has removed their files.
    void keep_only(Offset end);
    /// Loads the newest intact snapshot from `first_base` on, and removes damaged ones. Returns false if there is none.
    Result<bool> load_newest(ProducerState& producers, Offset first_base, bool& directory_dirty);

    // Writing.
    void on_appended(std::uint64_t bytes) { bytes_since_newest_ += bytes; }
    /// Writes a snapshot at `log_end`, unless there is one.
    Result<> write(ProducerState& producers, Offset log_end, bool& directory_dirty);
    /// As write(), for a roll that an append causes. With many producers the next flush writes it.
    Result<> write_soon(ProducerState& producers, Offset log_end, bool& directory_dirty);
    /// Hands those to a flush of any kind.
    void add_deferred_to(FlushJob& job);
    /// `are_valid`: they were written, and the log was not truncated meanwhile.
    void finish_deferred(const FlushJob& job, bool are_valid);
    /// Lets a checkpoint write a snapshot if one is due, and sync one if the active segment has no durable one.
    void add_to(FlushJob& job, ProducerState& producers, Offset active_base);
    void on_synced(Offset end);

    // Removal.
    /// Removes a snapshot that is not needed. A failure is only logged.
    void remove(Offset end);
    /// Removes those before `newest`, except the durable one, and those at a segment's base, which serve truncation.
    void remove_superseded(Offset newest, const std::function<bool(Offset)>& is_segment_base);
    Result<> remove_after(Offset end, bool& directory_dirty);

 private:
    runtime::Disk& disk_;
    const std::string& directory_;
    std::set<Offset> offsets_;
    std::vector<FlushJob::Snapshot> deferred_;  ///< not among offsets_ until they are written
    Offset durable_ = no_offset;
    std::uint64_t bytes_since_newest_ = 0;
};

}  // namespace moldau::storage
