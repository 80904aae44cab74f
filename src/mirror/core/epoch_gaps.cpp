#include "epoch_gaps.h"

#include <algorithm>
#include <cstdint>

#include <moldau/base/assert.h>
#include <moldau/protocol/batch_builder.h>

namespace moldau::mirror {

EpochGap::EpochGap(storage::EpochEnd before, storage::EpochStart after, std::size_t position)
    : before_(before), after_(after), position_(position) {
    MOLDAU_ASSERT(before.epoch < after.epoch && before.end_offset < after.start_offset);
    // No epoch would end the search, so the first one that the log gets takes the whole gap.
    if (before.epoch == no_leader_epoch) step_back({no_leader_epoch, before.end_offset});
}

std::optional<LeaderEpoch> EpochGap::question() const {
    if (after_.epoch <= before_.epoch || after_.start_offset <= before_.end_offset) return std::nullopt;
    return after_.epoch - 1;
}

void EpochGap::on_response(const storage::EpochEnd& theirs) {
    MOLDAU_ASSERT(question().has_value());
    if (theirs.epoch < LeaderEpoch(0) || theirs.epoch >= after_.epoch || theirs.end_offset < Offset(0)) {
        after_.epoch = before_.epoch;
        return;
    }
    step_back(theirs);
}

void EpochGap::step_back(const storage::EpochEnd& theirs) {
    const Offset start = std::clamp(theirs.end_offset, before_.end_offset, after_.start_offset);
    if (start < after_.start_offset) {
        const Bytes batch = protocol::empty_batch({.base_offset = start, .leader_epoch = after_.epoch},
                                                  std::min(after_.start_offset - 1, start + INT32_MAX), no_timestamp);
        batches_.insert(batches_.begin(), batch.begin(), batch.end());
    }
    after_ = {theirs.epoch, start};
}

std::vector<EpochGap> find_epoch_gaps(ByteView records, storage::EpochEnd own) {
    std::vector<EpochGap> gaps;
    std::size_t position = 0;
    protocol::BatchIterator batches(records);
    for (protocol::BatchView batch; batches.next(batch); position += batch.size_bytes()) {
        if (batch.next_offset() <= own.end_offset) continue;
        const storage::EpochStart start{batch.partition_leader_epoch(), batch.base_offset()};
        if (start.epoch > own.epoch && start.start_offset > own.end_offset) gaps.emplace_back(own, start, position);
        own = {start.epoch, batch.next_offset()};
    }
    return gaps;
}

Bytes fill_epoch_gaps(ByteView records, std::span<const EpochGap> gaps) {
    Bytes filled;
    const auto add = [&filled](ByteView bytes) { filled.insert(filled.end(), bytes.begin(), bytes.end()); };
    std::size_t copied = 0;
    for (const EpochGap& gap : gaps) {
        MOLDAU_ASSERT(!gap.question() && copied <= gap.position());
        add(records.subspan(copied, gap.position() - copied));
        add(gap.batches());
        copied = gap.position();
    }
    add(records.subspan(copied));
    return filled;
}

}  // namespace moldau::mirror
