#include <algorithm>

#include <moldau/backup/unknown_copies.h>
#include <moldau/tiering/copier.h>

namespace moldau::backup {

using tiering::Manifest;
using tiering::OffsetRange;

namespace {

/// Returns the first offset from `start` on that is in none of the sorted and joined `ranges`.
Offset first_outside(const std::vector<OffsetRange>& ranges, Offset start) {
    const auto range = std::ranges::upper_bound(ranges, start, {}, &OffsetRange::end);
    return range != ranges.end() && range->start <= start ? range->end : start;
}

}  // namespace

void KnownCopies::add(const OwnCopies& listed, Timestamp time) {
    copiers.add(listed.copiers);
    if (listed.is_complete) complete_until = std::max(complete_until, time);
}

UnknownCopies drop_unknown_copies(std::vector<Manifest>& segments, const KnownCopies& known,
                                  const PartitionBackup& promised, bool keeps_unconfirmed) {
    const auto is_own = [&known](const Manifest& each) {
        return !tiering::has_copier(each.segment.id) || known.copiers.contains(each.segment.id);
    };
    std::vector<OffsetRange> own;
    for (const Manifest& each : segments)
        if (is_own(each)) own.push_back({each.segment.start, each.end});
    own = tiering::join_ranges(std::move(own));
    UnknownCopies dropped;
    std::erase_if(segments, [&](const Manifest& each) {
        if (is_own(each)) return false;
        const Offset first_added = first_outside(own, std::max(each.segment.start, promised.start));
        const bool may_be_own =
            first_added < each.end && (each.copied_at >= known.complete_until || first_added < promised.copied_end);
        if (may_be_own && keeps_unconfirmed) return false;
        if (may_be_own) dropped.unconfirmed.push_back({first_added, each.end});
        if (!may_be_own) dropped.foreign.push_back({each.segment.start, each.end});
        return true;
    });
    return {tiering::join_ranges(std::move(dropped.foreign)), tiering::join_ranges(std::move(dropped.unconfirmed))};
}

}  // namespace moldau::backup
