#include <moldau/replication/sequence_gaps.h>

namespace moldau::replication {

void SequenceGaps::on_refusal(ProducerId producer, runtime::TimePoint now) {
    const runtime::TimePoint until = runtime::after(now, after_refusal);
    if (until_.size() == max_producers) {
        until_.clear();
        all_until_ = until;
    }
    until_[producer] = until;
}

bool SequenceGaps::is_expected(ProducerId producer, runtime::TimePoint now) const {
    const auto found = until_.find(producer);
    return now < all_until_ || (found != until_.end() && now < found->second);
}

void SequenceGaps::remove_expired(runtime::TimePoint now) {
    std::erase_if(until_, [now](const auto& each) { return each.second <= now; });
}

}  // namespace moldau::replication
