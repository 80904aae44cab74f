#include <algorithm>

#include <moldau/replication/sequence_gaps.h>

namespace moldau::replication {

void SequenceGaps::on_election(Offset log_end, runtime::TimePoint now) {
    epoch_start_ = log_end;
    all_until_ = std::max(all_until_, runtime::after(now, after_election));
    std::erase_if(waits_, [now](const auto& each) { return each.second.until <= now; });
}

void SequenceGaps::make_room(runtime::TimePoint now) {
    if (waits_.size() < max_producers) return;
    waits_.clear();
    all_until_ = runtime::after(now, after_refusal);
}

void SequenceGaps::on_refusal(ProducerId producer, std::int32_t sequence, runtime::TimePoint now) {
    make_room(now);
    Wait& wait = waits_[producer];
    wait = {runtime::after(now, after_refusal), std::min(wait.lowest_refused, sequence)};
}

bool SequenceGaps::admit(ProducerId producer, std::int32_t sequence, Offset last_offset, runtime::TimePoint now) {
    make_room(now);
    if (last_offset < epoch_start_) waits_.try_emplace(producer, runtime::after(now, after_election));
    const auto found = waits_.find(producer);
    if (found == waits_.end()) return now < all_until_;
    Wait& wait = found->second;
    if (last_offset == no_offset && sequence == wait.lowest_refused) return false;
    wait.lowest_refused = std::min(wait.lowest_refused, sequence);
    return now < std::max(all_until_, wait.until);
}

// A producer that was forgotten before its next retry would begin to wait again.
void SequenceGaps::remove_expired(runtime::TimePoint now) {
    std::erase_if(waits_, [now](const auto& each) { return runtime::after(each.second.until, after_election) <= now; });
}

}  // namespace moldau::replication
