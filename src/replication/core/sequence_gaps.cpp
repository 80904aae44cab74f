#include <algorithm>

#include <moldau/replication/sequence_gaps.h>

namespace moldau::replication {

void SequenceGaps::on_election(Offset log_end, runtime::TimePoint now) {
    epoch_start_ = log_end;
    all_until_ = std::max(all_until_, runtime::after(now, after_election));
    std::erase_if(until_, [now](const auto& each) { return each.second <= now; });
}

void SequenceGaps::make_room(runtime::TimePoint now) {
    if (until_.size() < max_producers) return;
    until_.clear();
    all_until_ = runtime::after(now, after_refusal);
}

void SequenceGaps::on_refusal(ProducerId producer, runtime::TimePoint now) {
    make_room(now);
    until_[producer] = runtime::after(now, after_refusal);
}

bool SequenceGaps::admit(ProducerId producer, Offset last_offset, runtime::TimePoint now) {
    if (last_offset < epoch_start_) {
        make_room(now);
        const bool is_known = last_offset != no_offset;
        until_.try_emplace(producer, runtime::after(now, is_known ? after_election : of_unknown_producer));
    }
    const auto found = until_.find(producer);
    return now < all_until_ || (found != until_.end() && now < found->second);
}

// A producer that was forgotten before its next retry would begin to wait again.
void SequenceGaps::remove_expired(runtime::TimePoint now) {
    std::erase_if(until_, [now](const auto& each) { return runtime::after(each.second, after_election) <= now; });
}

}  // namespace moldau::replication
