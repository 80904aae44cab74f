#include "history.h"

#include <algorithm>

#include <fmt/format.h>

namespace moldau::sim {
namespace {

bool is_among(const std::vector<PartitionValues>& committed, const Acknowledgement& record) {
    const PartitionValues& values = committed.at(static_cast<std::size_t>(record.partition));
    const auto found = values.find(record.offset);
    return found != values.end() && found->second == record.value;
}

std::string described(const Acknowledgement& record) {
    return fmt::format("record {} at offset {} of partition {}, of tenure {}", record.value, record.offset,
                       record.partition, record.tenure);
}

}  // namespace

bool MirrorHistory::may_be_deleted(std::int32_t partition, std::int64_t offset) const {
    const auto found = deleted_before.find(partition);
    return found != deleted_before.end() && offset < found->second;
}

std::string MirrorHistory::check_records(const std::vector<PartitionValues>& committed,
                                         const std::array<std::string, 2>& saved) const {
    for (const Acknowledgement& record : acknowledged) {
        if (is_among(committed, record) || may_be_deleted(record.partition, record.offset)) continue;
        const Tenure& tenure = tenures.at(record.tenure);
        if (!tenure.may_lose_tail) return described(record) + " is lost";
        if (!saved.at(tenure.site).contains(record.value)) return described(record) + " was removed, and not saved";
    }
    std::set<std::string_view> seen;
    for (const PartitionValues& values : committed)
        for (const auto& [offset, value] : values)
            if (!seen.insert(value).second)
                return fmt::format("record {} is stored twice, also at offset {}", value, offset);
    return {};
}

std::string MirrorHistory::check_transactions(const std::vector<PartitionValues>& committed) const {
    using End = MirroredTransaction::End;
    for (const MirroredTransaction& transaction : transactions) {
        const auto is_visible = [&committed](const Acknowledgement& record) { return is_among(committed, record); };
        const bool has_committed =
            transaction.end == End::committed || std::ranges::any_of(transaction.records, is_visible);
        for (const Acknowledgement& record : transaction.records) {
            if (transaction.end == End::aborted && is_visible(record))
                return described(record) + " was aborted, and is visible";
            if (has_committed && !is_visible(record) && !tenures.at(record.tenure).may_lose_tail &&
                !may_be_deleted(record.partition, record.offset))
                return described(record) + " is missing from a committed transaction";
        }
    }
    return {};
}

std::string MirrorHistory::check_group(const std::vector<PartitionValues>& committed,
                                       const std::map<std::int32_t, std::int64_t>& offsets) const {
    for (const auto& [partition, position] : offsets)
        for (const auto& [offset, value] : committed.at(static_cast<std::size_t>(partition)))
            if (offset < position && !processed.contains(value) && !may_be_deleted(partition, offset))
                return fmt::format("the group is at offset {} of partition {}, and has skipped record {} at {}",
                                   position, partition, value, offset);
    return {};
}

}  // namespace moldau::sim
