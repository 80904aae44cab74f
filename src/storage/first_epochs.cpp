#include "first_epochs.h"

#include <algorithm>

namespace moldau::storage {

bool restore_first_epochs(LeaderEpochCache& epochs, std::span<const std::unique_ptr<Segment>> segments,
                          Offset log_start, Bytes& scratch) {
    const std::optional<EpochStart> earliest = epochs.earliest();
    if (!earliest || earliest->start_offset <= log_start) return false;
    while (segments.size() > 1 && segments[1]->base() <= log_start) segments = segments.subspan(1);
    LeaderEpochCache restored;
    for (const auto& segment : segments) {
        if (segment->base() >= earliest->start_offset) break;
        const auto file = segment->file();
        if (!file) return false;
        BatchScanner scanner(**file, 0, segment->size_bytes(), BatchScanner::Depth::headers, scratch);
        while (scanner.next() && scanner.batch().base_offset() < earliest->start_offset) {
            const LeaderEpoch epoch = scanner.batch().partition_leader_epoch();
            if (epoch < restored.latest_epoch().value_or(LeaderEpoch(0)) || epoch > earliest->epoch) return false;
            restored.assign(epoch, std::max(scanner.batch().base_offset(), log_start));
        }
        if (!scanner.status()) return false;
    }
    for (const auto& [epoch, start] : epochs.entries()) restored.assign(epoch, start);
    epochs = std::move(restored);
    return true;
}

}  // namespace moldau::storage
