#include <algorithm>

#include <moldau/backup/extents.h>
#include <moldau/base/assert.h>

namespace moldau::backup {
namespace {

/// A partition may keep this many bytes in the store for each byte of its log.
constexpr double max_overhead = 2;
/// Bounds the time for which a pack keeps deleted records beside live ones.
constexpr std::int64_t max_extent_age_ms = 14 * 86'400'000LL;
/// Larger extents are not merged.
constexpr std::uint64_t settled_extent_bytes = 16 << 20;

/// Returns the start of the oldest small extent that the later ones outweigh twice. Each byte is then written about
/// log4(n) times in n rounds, and the partition has about as many small extents.
std::optional<Offset> choose_merge(const PartitionBackup& partition) {
    std::optional<Offset> from;
    std::uint64_t later_bytes = 0;
    for (auto each = partition.extents.rbegin(); each != partition.extents.rend(); ++each) {
        if (each->size_bytes >= settled_extent_bytes) break;
        if (2 * each->size_bytes <= later_bytes) from = std::max(each->start, partition.copied_end);
        later_bytes += each->size_bytes;
    }
    return from;
}

}  // namespace

void follow_log(PartitionBackup& partition, const LogSurvey& log) {
    MOLDAU_ASSERT(log.start <= log.copied_end);
    partition.start = log.start;
    partition.copied_end = log.copied_end;
    partition.copied_epoch = log.copied_epoch;
    partition.later_epochs = log.later_epochs;
    partition.truncations += log.is_diverged ? 1 : 0;
    std::vector<Extent>& extents = partition.extents;
    std::erase_if(extents, [&log](const Extent& each) { return each.end <= log.copied_end; });
    if (log.is_diverged || (!extents.empty() && extents.front().start > log.copied_end)) extents.clear();
}

bool counts_on_new_segments(const PartitionBackup& partition, const PartitionBackup& before) {
    return partition.truncations == before.truncations &&
           std::max(partition.start, before.copied_end) < std::min(partition.copied_end, before.end());
}

bool drop_lost_extents(PartitionBackup& partition, const PackSizes& written, const PackSizes& stored) {
    const auto lost = std::ranges::find_if(partition.extents, [&](const Extent& each) {
        const auto found = stored.find(each.pack);
        return found == stored.end() || found->second != written.at(each.pack);
    });
    if (lost == partition.extents.end()) return false;
    partition.extents.erase(lost, partition.extents.end());
    return true;
}

std::map<PackName, double> find_overheads(const Backup& backup) {
    std::map<PackName, double> overheads;
    backup.for_each_partition([&overheads](std::string_view, std::int32_t, const PartitionBackup& partition) {
        for (const Extent& each : partition.extents) overheads[each.pack] += static_cast<double>(each.size_bytes);
    });
    for (auto& [pack, value] : overheads) value = static_cast<double>(backup.packs.at(pack)) / value;
    return overheads;
}

std::optional<Offset> unfinished_rewrite(const PartitionBackup& partition) {
    const auto last = std::ranges::adjacent_find(partition.extents, [](const Extent& first, const Extent& second) {
        return first.pack.time > second.pack.time;
    });
    return last == partition.extents.end() ? std::nullopt : std::optional(last->end);
}

std::optional<Offset> choose_rewrite(const PartitionBackup& partition, const LogSurvey& log,
                                     const std::map<PackName, double>& overheads, Timestamp now) {
    if (partition.extents.empty()) return std::nullopt;
    if (const auto from = unfinished_rewrite(partition)) return from;
    double stored_bytes = 0;
    for (const Extent& each : partition.extents)
        stored_bytes += static_cast<double>(each.size_bytes) * overheads.at(each.pack);
    if (stored_bytes > max_overhead * static_cast<double>(log.local_bytes) ||
        partition.extents.front().pack.time < now - max_extent_age_ms)
        return partition.copied_end;
    return log.high_watermark > partition.end() ? choose_merge(partition) : std::nullopt;
}

bool may_follow(const PartitionBackup& partition, const Extent& extent, bool has_holes, Timestamp safe_since) {
    if (extent.start == partition.copied_end) return true;
    const auto before = std::ranges::find(partition.extents, extent.start, &Extent::end);
    return before != partition.extents.end() && (!has_holes || before->pack.time >= safe_since);
}

void splice(PartitionBackup& partition, const Extent& extent) {
    std::vector<Extent>& extents = partition.extents;
    const auto first = std::ranges::upper_bound(extents, extent.start, {}, &Extent::end);
    MOLDAU_ASSERT(extent.start < extent.end);
    MOLDAU_ASSERT(extent.start == (first == extents.begin() ? partition.copied_end : std::prev(first)->end));
    const auto rest = extents.erase(first, std::ranges::upper_bound(extents, extent.end, {}, &Extent::end));
    if (rest != extents.end()) rest->start = extent.end;
    extents.insert(rest, extent);
}

}  // namespace moldau::backup
