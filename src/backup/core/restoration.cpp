#include <algorithm>
#include <map>

#include <moldau/backup/restoration.h>
#include <moldau/base/assert.h>
#include <moldau/base/crc32c.h>
#include <moldau/protocol/record_batch.h>
#include <moldau/tiering/chain.h>

namespace moldau::backup {

using storage::LeaderEpochCache;
using tiering::Manifest;

namespace {

/// Returns `later` with the entries of `earlier` that precede it.
LeaderEpochCache join_epochs(std::span<const storage::EpochStart> earlier, const LeaderEpochCache& later) {
    LeaderEpochCache joined;
    for (const auto& [epoch, start] : earlier)
        if (!later.earliest() || start < later.earliest()->start_offset) joined.assign(epoch, start);
    for (const auto& [epoch, start] : later.entries())
        if (joined.latest_epoch() != epoch) joined.assign(epoch, start);
    return joined;
}

struct FoundBatch {
    protocol::BatchView batch;
    std::size_t position = 0;
};

/// A CRC covers neither the offset nor the epoch. They are checked first, because they are cheap and rule out nearly
/// all positions at which no batch begins.
bool is_plausible(const protocol::BatchView& batch, const Extent& extent) {
    return batch.base_offset() >= Offset(0) && batch.base_offset() < extent.end &&
           batch.partition_leader_epoch() <= extent.last_epoch && batch.crc_ok() && batch.next_offset() <= extent.end;
}

/// Returns the position of the next batch after a damaged one, or the size. A record's value may look like a batch, but
/// the rest of its record follows it. So the lengths after a searched batch must lead to the end.
std::size_t skip_damage(const Extent& extent, ByteView bytes, std::size_t position) {
    const auto can_resume_at = [&](std::size_t candidate) {
        const protocol::ParsedBatch parsed = protocol::parse_batch(bytes.subspan(candidate));
        return parsed.status == protocol::BatchStatus::whole && is_plausible(parsed.batch, extent);
    };
    const protocol::ParsedBatch damaged = protocol::parse_batch(bytes.subspan(position));
    if (const std::size_t end = position + damaged.size_bytes;
        damaged.status == protocol::BatchStatus::whole && (end == bytes.size() || can_resume_at(end)))
        return end;
    while (++position < bytes.size()) {
        if (!can_resume_at(position)) continue;
        protocol::BatchIterator later(bytes.subspan(position));
        for (protocol::BatchView batch; later.next(batch);) {
        }
        if (later.at_end()) break;
        position = bytes.size() - later.rest().size();
    }
    return position;
}

/// If two batches are out of order, either may be the damaged one, and both are left out.
std::vector<FoundBatch> find_intact_batches(const Extent& extent, ByteView bytes) {
    std::vector<FoundBatch> intact;
    for (std::size_t position = 0; position < bytes.size();) {
        protocol::BatchIterator batches(bytes.subspan(position));
        for (protocol::BatchView batch; batches.next(batch) && is_plausible(batch, extent);) {
            if (intact.empty() || (batch.base_offset() >= intact.back().batch.next_offset() &&
                                   batch.partition_leader_epoch() >= intact.back().batch.partition_leader_epoch())) {
                intact.push_back({batch, position});
            } else {
                intact.pop_back();
            }
            position += batch.size_bytes();
        }
        if (position < bytes.size()) position = skip_damage(extent, bytes, position);
    }
    return intact;
}

/// Returns false if `epochs`, which end at `end`, have another epoch at the last record of the backup's remote segments
/// or of its extents.
bool agrees_with(const PartitionBackup& promised, const LeaderEpochCache& epochs, Offset end) {
    const auto agrees_at = [&](Offset known_end, LeaderEpoch known) {
        const std::optional<LeaderEpoch> own = epochs.epoch_of(std::min(known_end, end) - 1);
        return known == no_leader_epoch || !own || (known_end <= end ? *own == known : *own <= known);
    };
    return agrees_at(promised.copied_end, promised.copied_epoch) &&
           (promised.extents.empty() || agrees_at(promised.end(), promised.extents.back().last_epoch));
}

/// Returns true if a newer leader than that of the segment's last record had begun to write before the segment's end.
/// An unclean election has then discarded these records.
bool is_discarded(const PartitionBackup& promised, const Manifest& segment) {
    return !segment.epochs.empty() && std::ranges::any_of(promised.later_epochs, [&](const storage::EpochStart& each) {
        return each.epoch > segment.epochs.back().epoch && each.start_offset < segment.end;
    });
}

tiering::Chain chain_in(std::span<const Manifest> segments, const History& history, Offset start) {
    if (!history.epochs.earliest()) return {};
    tiering::Copies stored;
    for (const Manifest& each : segments)
        stored.segments.push_back(std::make_shared<const tiering::RemoteSegment>(each.as_segment()));
    start = std::max(start, history.epochs.earliest()->start_offset);
    return tiering::chain_of(stored, {history.epochs, start, history.end}, tiering::Agreement::whole);
}

/// Returns one restoration for each run of segments without a gap.
std::vector<Restoration> runs_of_segments(std::span<const Manifest> segments, const History& history, Offset start) {
    std::map<Uuid, const Manifest*> by_id;
    for (const Manifest& each : segments) by_id[each.segment.id] = &each;
    std::vector<Restoration> runs;
    for (const tiering::Link& link : chain_in(segments, history, start)) {
        if (runs.empty() || link.start > runs.back().offsets.end) runs.push_back({{link.start, link.start}});
        Restoration& run = runs.back();
        run.offsets.end = link.end;
        Manifest& segment = run.segments.emplace_back(*by_id.at(link.segment->name.id));
        // Records before the start have been deleted on purpose.
        LeaderEpochCache epochs = join_epochs(segment.epochs, {});
        static_cast<void>(epochs.truncate_from_start(run.offsets.start));
        segment.epochs = epochs.entries();
    }
    return runs;
}

void append_extents(Restoration& run, std::span<const Extent> stored) {
    for (auto each = std::ranges::upper_bound(stored, run.offsets.end, {}, &Extent::end);
         each != stored.end() && each->start <= run.offsets.end; ++each) {
        run.extents.push_back(*each);
        run.offsets.end = each->end;
    }
}

void add_if_any(std::vector<OffsetRange>& ranges, Offset start, Offset end) {
    if (start < end) ranges.push_back({start, end});
}

}  // namespace

Result<History> find_history(std::span<const Manifest> segments, const PartitionBackup& promised,
                             const ReadEpochs& read_epochs) {
    std::vector<const Manifest*> newest_first;
    for (const Manifest& each : segments)
        if (!each.epochs.empty() && each.end > promised.start) newest_first.push_back(&each);
    std::ranges::sort(newest_first, std::greater(),
                      [](const Manifest* each) { return std::pair(each->epochs.back().epoch, each->end); });
    History history;
    for (const Manifest* segment : newest_first) {
        const std::optional<storage::EpochStart> first = history.epochs.earliest();
        if (first && first->start_offset <= promised.start) break;
        if (first && segment->epochs.front().start_offset >= first->start_offset) continue;
        if (!first && is_discarded(promised, *segment)) continue;
        // The extents have its records, and nothing shows whether it agrees with them.
        if (!first && segment->end > promised.copied_end && segment->end < promised.end()) continue;
        MOLDAU_TRY(indexed, read_epochs(*segment));
        if (!indexed) continue;
        const LeaderEpochCache epochs = join_epochs(segment->epochs, *indexed);
        if (!agrees_with(promised, epochs, segment->end)) continue;
        if (first && epochs.epoch_of(std::min(first->start_offset, segment->end - 1)) > first->epoch) continue;
        history.is_pieced = first || epochs.earliest() != indexed->earliest();
        history.epochs = join_epochs(epochs.entries(), history.epochs);
        if (!first) history.end = segment->end;
    }
    return history;
}

std::uint64_t Restoration::size_bytes() const {
    std::uint64_t bytes = 0;
    for (const Manifest& each : segments) bytes += each.log_bytes;
    for (const Extent& each : extents) bytes += each.size_bytes;
    return bytes + (tail ? tail->log_bytes : 0);
}

Timestamp Restoration::max_timestamp() const {
    Timestamp newest = no_timestamp;
    for (const Manifest& each : segments) newest = std::max(newest, each.max_timestamp);
    for (const Extent& each : extents) newest = std::max(newest, each.max_timestamp);
    return newest;
}

Restoration choose_records(std::span<const Manifest> segments, const History& history, const PartitionBackup& promised,
                           std::span<const Extent> stored, GapRule rule) {
    std::vector<Restoration> runs = runs_of_segments(segments, history, promised.start);
    for (std::size_t i = 0; i < stored.size(); ++i) {
        const Offset start = std::max(stored[i].start, promised.start);
        if (i == 0 || stored[i].start > stored[i - 1].end) runs.push_back({{start, start}});
    }
    if (runs.empty()) return {.offsets = {promised.start, promised.start}, .history = history};
    for (Restoration& run : runs) append_extents(run, stored);
    Restoration& chosen = *std::ranges::min_element(runs, {}, [rule](const Restoration& each) {
        const std::int64_t start = each.offsets.start.value();
        const std::int64_t end = each.offsets.end.value();
        return rule == GapRule::stop_before_first ? std::pair(start, -end) : std::pair(-end, start);
    });
    chosen.history = history;
    return std::move(chosen);
}

void cut_at(Restoration& restoration, Offset end) {
    MOLDAU_ASSERT(restoration.offsets.start < end && end < restoration.segments_end());
    std::vector<Manifest>& segments = restoration.segments;
    const auto later = std::ranges::find_if(segments, [end](const Manifest& each) { return each.end > end; });
    restoration.tail = *later;
    segments.erase(later, segments.end());
    if (restoration.segments_end() == end) restoration.tail.reset();
    restoration.extents.clear();
    restoration.offsets.end = end;
}

std::vector<Extent> salvage(const Extent& extent, ByteView bytes) {
    std::vector<Extent> runs;
    bool has_found_damage = false;
    bool follows_damage = false;
    Offset next = extent.start;
    std::size_t end_position = 0;
    for (const auto& [batch, position] : find_intact_batches(extent, bytes)) {
        if (position != end_position) has_found_damage = follows_damage = true;
        end_position = position + batch.size_bytes();
        if (batch.next_offset() <= extent.start) continue;
        if (follows_damage || runs.empty())
            runs.push_back({.start = follows_damage ? std::max(next, batch.base_offset()) : extent.start,
                            .end = next,
                            .pack = extent.pack,
                            .position = extent.position + position});
        follows_damage = false;
        Extent& run = runs.back();
        next = run.end = batch.next_offset();
        run.last_epoch = batch.partition_leader_epoch();
        run.max_timestamp = std::max(run.max_timestamp, batch.max_timestamp());
        run.size_bytes += batch.size_bytes();
        run.crc = crc32c(batch.bytes(), run.crc);
    }
    // Otherwise an offset or epoch has changed to another plausible one, in any batch.
    if (!has_found_damage && end_position == extent.size_bytes) runs.clear();
    return runs;
}

LeftOut find_left_out(std::span<const Manifest> segments, const PartitionBackup& promised,
                      std::span<const Extent> stored, const Restoration& chosen) {
    LeftOut left;
    const auto add_unchosen = [&](Offset start, Offset end) {
        add_if_any(left.beyond_gaps, std::max(start, promised.start), std::min(end, chosen.offsets.start));
        add_if_any(left.beyond_gaps, std::max(start, chosen.offsets.end), end);
    };
    for (const Extent& each : stored) add_unchosen(each.start, each.end);
    for (const Manifest& each : segments) {
        add_if_any(left.deleted, each.segment.start, std::min(each.end, promised.start));
        const Offset start = std::max(each.segment.start, promised.start);
        const bool is_in_extents = each.end > chosen.history.end && each.end <= chosen.offsets.end &&
                                   !is_discarded(promised, each) &&
                                   agrees_with(promised, join_epochs(each.epochs, {}), each.end);
        if (is_in_extents || !chain_in(std::span(&each, 1), chosen.history, promised.start).empty()) {
            add_unchosen(start, each.end);
        } else {
            add_if_any(left.other_history, start, each.end);
        }
    }
    for (auto* ranges : {&left.deleted, &left.other_history, &left.beyond_gaps})
        *ranges = tiering::join_ranges(std::move(*ranges));
    return left;
}

Manifest restored_segment(Manifest segment, const std::string& topic, TopicId id) {
    segment.segment.topic = topic;
    segment.segment.topic_id = id;
    std::ranges::transform(segment.segment.id.bytes, id.bytes, segment.segment.id.bytes.begin(),
                           std::bit_xor<std::uint8_t>());
    return segment;
}

}  // namespace moldau::backup
