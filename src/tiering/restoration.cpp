#include <algorithm>
#include <map>

#include <moldau/tiering/chain.h>
#include <moldau/tiering/restoration.h>

namespace moldau::tiering {

const Manifest& newest_copy(std::span<const Manifest> copies) {
    return *std::ranges::max_element(copies, {}, [](const Manifest& each) {
        return std::pair(each.epochs.empty() ? no_leader_epoch : each.epochs.back().epoch, each.end);
    });
}

Restoration choose_copies(std::span<const Manifest> copies, const storage::LeaderEpochCache& history, Offset log_start,
                          GapRule rule) {
    Copies stored;
    std::map<Uuid, const Manifest*> by_id;
    for (const Manifest& each : copies) {
        stored.segments.push_back(std::make_shared<const RemoteSegment>(each.as_segment()));
        by_id[each.segment.id] = &each;
    }
    if (const auto earliest = history.earliest()) log_start = std::max(log_start, earliest->start_offset);
    Restoration chosen;
    for (const Link& link : chain_of(stored, {history, log_start, newest_copy(copies).end}, Agreement::whole)) {
        if (!chosen.copies.empty() && link.start > chosen.offsets.end) {
            const OffsetRange gap{chosen.offsets.end, link.start};
            if (rule == GapRule::begin_after_last) chosen = {};
            chosen.gap = gap;
            if (rule == GapRule::stop_before_first) break;
        }
        if (chosen.copies.empty()) chosen.offsets.start = link.start;
        chosen.offsets.end = link.end;
        Manifest& copy = chosen.copies.emplace_back(*by_id.at(link.segment->name.id));
        chosen.max_timestamp = std::max(chosen.max_timestamp, copy.max_timestamp);
        // Records before the start have been deleted on purpose.
        storage::LeaderEpochCache epochs;
        for (const auto& [epoch, start] : copy.epochs) epochs.assign(epoch, start);
        static_cast<void>(epochs.truncate_from_start(chosen.offsets.start));
        copy.epochs = epochs.entries();
    }
    return chosen;
}

Manifest restored_copy(Manifest copy, TopicId topic) {
    copy.segment.topic_id = topic;
    std::ranges::transform(copy.segment.id.bytes, topic.bytes, copy.segment.id.bytes.begin(),
                           std::bit_xor<std::uint8_t>());
    return copy;
}

}  // namespace moldau::tiering
