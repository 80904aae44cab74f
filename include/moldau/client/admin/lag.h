#pragma once
// What a group has read of each partition, who reads it, and how much is left. Pure.

#include <optional>
#include <vector>

#include <moldau/client/group_client.h>

namespace moldau::cli {

struct LagRow {
    TopicPartition partition;
    std::optional<Offset> committed;
    std::optional<Offset> log_end;  ///< none: there is no such partition any more
    const MemberInfo* member = nullptr;
    std::optional<std::int64_t> share_lag{};  ///< of a share group, which finishes records in any order
    std::optional<Offset> log_start{};        ///< needed only if offset_lag() is positive
    bool is_uncommitted = false;              ///< a member reads it, and the group has no offset
    std::optional<LeaderEpoch> leader_epoch{};  ///< that was committed with the offset

    /// Returns the lag as Kafka's tools show it, which includes deleted records. `nullopt` if nothing is committed, or
    /// if the end is unknown.
    std::optional<std::int64_t> offset_lag() const;
    /// Returns offset_lag() without the records before the log's start. An uncommitted partition counts from there.
    std::optional<std::int64_t> lag() const;
    /// Returns the number of offsets that were deleted before the group had committed them.
    std::int64_t missed() const {
        return committed && log_start && !share_lag ? std::max<std::int64_t>(*log_start - *committed, 0) : 0;
    }
};

/// A row for each partition that has an offset or a member, and for each member of one that has several. The rows
/// borrow from `group`.
std::vector<LagRow> lag_rows(const GroupInfo& group, const PartitionOffsets& committed,
                             const PartitionOffsets& log_ends);

}  // namespace moldau::cli
