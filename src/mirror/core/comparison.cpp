#include "comparison.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include <moldau/base/assert.h>

namespace moldau::mirror {

CommonEndSearch::CommonEndSearch(storage::LeaderEpochCache epochs, LogRange own, LeaderEpoch source_epoch)
    : epochs_(std::move(epochs)), own_(own), common_end_(own.end) {
    if (own.start < own.end && !epochs_.entries().empty()) limit_to(source_epoch);
}

void CommonEndSearch::limit_to(LeaderEpoch limit) {
    const auto& entries = epochs_.entries();
    const auto later = std::ranges::upper_bound(entries, limit, {}, &storage::EpochStart::epoch);
    if (later != entries.end()) common_end_ = std::min(common_end_, std::max(later->start_offset, own_.start));
    question_ = later == entries.begin() ? std::nullopt : std::optional(std::prev(later)->epoch);
}

void CommonEndSearch::on_answer(const storage::EpochEnd& theirs) {
    MOLDAU_ASSERT(question_ && theirs.epoch >= LeaderEpoch(0) && theirs.epoch <= *question_);
    MOLDAU_ASSERT(theirs.end_offset >= Offset(0));
    common_end_ = std::min(common_end_, theirs.end_offset);
    limit_to(theirs.epoch);
    if (question_ == theirs.epoch) question_.reset();
}

Continuation continue_copy(LogRange own, LogRange source, Offset common_end, bool was_writable) {
    using enum Continuation::Kind;
    common_end = std::min(common_end, source.end);
    if (common_end < own.end) return {diverged, common_end};
    if (source.start <= own.end) return {copy, own.end};
    if (was_writable && own.start < own.end) return {diverged, own.start};
    return {restart, source.start};
}

}  // namespace moldau::mirror
