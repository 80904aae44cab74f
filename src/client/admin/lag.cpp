#include <moldau/base/find_value.h>
#include <moldau/client/admin/lag.h>

namespace moldau::cli {

std::optional<std::int64_t> LagRow::offset_lag() const {
    if (share_lag) return share_lag;
    if (!committed || !log_end) return std::nullopt;
    return *log_end - *committed;
}

std::optional<std::int64_t> LagRow::lag() const {
    if (is_uncommitted && log_start && log_end) return std::max<std::int64_t>(*log_end - *log_start, 0);
    const std::optional<std::int64_t> with_deleted = offset_lag();
    if (!with_deleted || !log_start || !log_end) return with_deleted;
    // The start is read after the end, and may have passed it.
    return std::min(*with_deleted, std::max<std::int64_t>(*log_end - *log_start, 0));
}

std::vector<LagRow> lag_rows(const GroupInfo& group, const PartitionOffsets& committed,
                             const PartitionOffsets& log_ends) {
    std::multimap<TopicPartition, const MemberInfo*> readers;
    for (const MemberInfo& member : group.members)
        for (const TopicPartition& partition : member.partitions) readers.emplace(partition, &member);
    for (const auto& [partition, offset] : committed)
        if (!readers.contains(partition)) readers.emplace(partition, nullptr);
    std::vector<LagRow> rows;
    for (const auto& [partition, member] : readers)
        rows.push_back({partition, value_at(committed, partition), value_at(log_ends, partition), member});
    return rows;
}

}  // namespace moldau::cli
