#pragma once
// The interface through which the jobs of a partition report what they did to its log. The partition then moves its
// high watermark and tells the waiting requests. Any call may close the partition, so ask for its role again after it.

#include <cstdint>

#include <moldau/base/ids.h>

namespace moldau::replication {

/// What a leader sends to a follower beside records.
struct LeaderState {
    Offset high_watermark;
    Offset log_start;
};

class PartitionEvents {
 public:
    virtual ~PartitionEvents() = default;

    /// The log became durable further, or failed.
    virtual void on_durable() = 0;
    /// The log's start has moved up.
    virtual void on_log_start() = 0;
    /// The log has lost records at its end, or is empty and begins at another offset.
    virtual void on_truncation() = 0;
    /// The log has dropped its local records, and goes on after the remote ones.
    virtual void on_restart() = 0;
    /// Remote records may have become readable.
    virtual void on_remote_change() = 0;
    /// A follower has appended the batches that came with `leader`.
    virtual void on_fetched(const LeaderState& leader) = 0;
    /// The leader of a copy is about to append batches of another cluster.
    virtual void before_foreign_append() = 0;
    /// It has appended those from `first` to the log's end, which may be none.
    virtual void on_foreign_append(Offset first, std::uint64_t size_bytes) = 0;
};

}  // namespace moldau::replication
