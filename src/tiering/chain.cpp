#include <algorithm>

#include <moldau/tiering/chain.h>

namespace moldau::tiering {
namespace {

/// Returns the offsets of the history that `segment` has; an empty link if there are none.
Link agreed_part(const SegmentPtr& segment, const History& history) {
    const std::vector<storage::EpochStart>& epochs = segment->epochs;
    if (epochs.empty()) return {segment->end, segment->end, segment};
    const Offset start = std::max({segment->name.start, epochs.front().start_offset, history.start});
    Link link{start, start, segment};
    for (std::size_t i = 0; i < epochs.size(); ++i) {
        const Offset epoch_end =
            i + 1 < epochs.size() ? std::min(epochs[i + 1].start_offset, segment->end) : segment->end;
        if (epoch_end <= link.end) continue;
        if (link.end >= history.end || history.epochs.epoch_of(link.end) != epochs[i].epoch) break;
        link.end =
            std::min({epoch_end, history.end, history.epochs.end_offset_for(epochs[i].epoch, history.end).end_offset});
        if (link.end < epoch_end) break;
    }
    return link;
}

}  // namespace

Chain chain_of(const Copies& copies, const History& history, Agreement agreement) {
    std::vector<Link> parts;
    for (const SegmentPtr& segment : copies.segments) {
        if (segment->state != SegmentState::copy_finished) continue;
        Link part = agreed_part(segment, history);
        if (part.start < part.end && (agreement == Agreement::prefix || part.end == segment->end))
            parts.push_back(std::move(part));
    }
    std::ranges::sort(
        parts, {}, [](const Link& each) { return std::tuple(each.start, -each.end.value(), each.segment->name.id); });
    Chain chain;
    for (Link& part : parts) {
        if (!chain.empty()) part.start = std::max(part.start, chain.back().end);
        if (part.start < part.end) chain.push_back(std::move(part));
    }
    return chain;
}

std::span<const Link> links_from(const Chain& chain, Offset offset) {
    return {std::ranges::upper_bound(chain, offset, {}, &Link::end), chain.end()};
}

Offset covered_end(const Chain& chain, Offset from) {
    for (const Link& link : links_from(chain, from)) {
        if (link.start > from) break;
        from = link.end;
    }
    return from;
}

bool is_replaced(const RemoteSegment& segment, const Copies& others) {
    const auto later = std::ranges::lower_bound(others.segments, segment.end, {},
                                                [](const SegmentPtr& each) { return each->name.start; });
    if (later == others.segments.begin() || segment.epochs.empty()) return false;
    storage::LeaderEpochCache epochs;
    for (const auto& [epoch, start] : segment.epochs) {
        if (epoch < LeaderEpoch(0) || start < Offset(0)) return false;
        epochs.assign(epoch, start);
    }
    const Offset first = std::max(segment.name.start, segment.epochs.front().start_offset);
    const Copies earlier{.segments = std::deque(others.segments.begin(), later)};
    return covered_end(chain_of(earlier, {epochs, first, segment.end}, Agreement::prefix), first) >= segment.end;
}

std::uint64_t bytes_of_link(const Link& link) {
    const RemoteSegment& segment = *link.segment;
    const double share =
        static_cast<double>(link.end - link.start) / static_cast<double>(segment.end - segment.name.start);
    return static_cast<std::uint64_t>(static_cast<double>(segment.size_bytes) * share);
}

bool RetentionRule::has_expired(Timestamp max_timestamp, Offset end, std::uint64_t later_bytes, Timestamp now) const {
    if (bytes >= 0 && std::cmp_greater_equal(later_bytes, bytes)) return true;
    return ms >= 0 && max_timestamp < now - ms && end <= held_from;
}

Offset expired_end(const Chain& chain, std::uint64_t local_bytes, const RetentionRule& rule, Timestamp now) {
    std::uint64_t left = local_bytes;
    for (const Link& link : chain) left += bytes_of_link(link);
    Offset end(0);
    for (const Link& link : chain) {
        left -= bytes_of_link(link);
        if (!rule.has_expired(link.segment->max_timestamp, link.end, left, now)) break;
        end = link.end;
    }
    return end;
}

Offset start_after_deletions(const Copies& copies, const Chain& chain, Offset log_start, Offset local_start) {
    const std::span<const Link> links = links_from(chain, log_start);
    const Offset first_readable = links.empty() ? local_start : std::min(links.front().start, local_start);
    return std::max(log_start, std::min(first_readable, copies.deleted_end));
}

std::vector<SegmentPtr> obsolete_copies(const Copies& copies, const Chain& chain, Offset log_start, LeaderEpoch epoch) {
    std::vector<SegmentPtr> obsolete;
    for (const SegmentPtr& segment : copies.segments) {
        // A former leader must leave the copies of its successors alone.
        if (segment->last_epoch() > epoch) continue;
        const bool is_superseded = segment->state == SegmentState::copy_started &&
                                   covered_end(chain, std::max(segment->name.start, log_start)) >= segment->end;
        if (segment->end <= log_start || is_superseded) obsolete.push_back(segment);
    }
    return obsolete;
}

}  // namespace moldau::tiering
