#include <algorithm>
#include <utility>

#include <moldau/base/assert.h>
#include <moldau/protocol/batch_builder.h>
#include <moldau/protocol/record.h>
#include <moldau/storage/producer_state.h>

namespace moldau::storage {
namespace {

using protocol::BatchView;

template <class Map, class Change>
void change_all(Map& map, Change change) {
    std::vector<ProducerId> ids;
    ids.reserve(map.size());
    for (const auto& [id, value] : map) ids.push_back(id);
    for (const ProducerId id : ids) map.update(id, change);
}

// True when it begins a transaction.
bool note_data(ProducerEntry& entry, const BatchView& batch) {
    entry.take_epoch(batch.producer_epoch());
    entry.add({.last_sequence = batch.last_sequence(),
               .offset_delta = static_cast<std::int32_t>(batch.last_offset() - batch.base_offset()),
               .last_offset = batch.last_offset(),
               .timestamp = batch.max_timestamp()});
    entry.last_timestamp = batch.max_timestamp();
    entry.foreign_last_offset = no_offset;
    if (!batch.is_transactional() || entry.in_transaction()) return false;
    entry.current_txn_first_offset = batch.base_offset();
    return true;
}

void note_marker(ProducerEntry& entry, const BatchView& batch, const StoredMarker& marker) {
    entry.take_epoch(batch.producer_epoch());
    entry.coordinator_epoch = marker.coordinator_epoch;
    entry.last_timestamp = marker.timestamp;
    entry.current_txn_first_offset = entry.foreign_last_offset = no_offset;
}

}  // namespace

std::optional<StoredMarker> marker_in(const BatchView& batch) {
    protocol::RecordIterator records(batch.records(), batch.count());
    protocol::RecordView record;
    if (!records.next(record)) return std::nullopt;
    const auto content = protocol::end_transaction_marker_of(record);
    if (!content) return std::nullopt;
    return StoredMarker{content->commit, content->coordinator_epoch, protocol::timestamp_of(batch, record)};
}

std::int32_t ProducerBatch::first_sequence() const {
    // Back over the wrap from the largest sequence to 0.
    return static_cast<std::int32_t>(
        (static_cast<std::uint32_t>(last_sequence) - static_cast<std::uint32_t>(offset_delta)) & 0x7fffffffU);
}

void ProducerEntry::take_epoch(ProducerEpoch newer) {
    if (epoch == newer) return;
    count = 0;
    epoch = newer;
}

void ProducerEntry::add(const ProducerBatch& added) {
    if (count == retained_batches) {
        std::ranges::rotate(batch, batch.begin() + 1);
        --count;
    }
    batch[count++] = added;
}

void ProducerState::change_entry(ProducerId id, auto change) {
    if (!producers_.contains(id)) producers_.set(id, {});
    producers_.update(id, change);
}

void ProducerState::keep_earlier(ProducerId id, const ProducerBatch& batch, Timestamp now) {
    if (!earlier_.contains(id)) earlier_.set(id, {});
    earlier_.update(id, [&](Earlier& earlier) {
        if (earlier.batches.size() == max_earlier_batches) earlier.batches.erase(earlier.batches.begin());
        earlier.batches.push_back(batch);
        earlier.changed_at = now;
    });
}

void ProducerState::track_earlier(const ProducerEntry& entry, const BatchView& batch, Timestamp used_at) {
    const ProducerId id = batch.producer_id();
    const bool continues = entry.count > 0 && entry.epoch == batch.producer_epoch();
    if (!continues) earlier_.erase(id);
    if (continues && entry.count == ProducerEntry::retained_batches && entry.batch.front().last_offset < leader_start_)
        keep_earlier(id, entry.batch.front(), used_at);
}

std::optional<CompletedTransaction> ProducerState::apply(const BatchView& batch, Timestamp used_at,
                                                         LeaderEpoch foreign_end) {
    if (foreign_end == LeaderEpoch(0) || !batch.has_producer_id()) return apply_own(batch, used_at);
    const ProducerEntry* known = find(batch.producer_id());
    const bool ends_foreign = batch.is_control() && known != nullptr && known->in_transaction() && known->count == 0;
    const auto completed = apply_own(batch, used_at);
    const ProducerEntry* producer = find(batch.producer_id());
    if (producer == nullptr || (batch.partition_leader_epoch() >= foreign_end && !ends_foreign)) return completed;
    if (!producer->in_transaction()) {
        producers_.erase(batch.producer_id());
        return completed;
    }
    producers_.update(batch.producer_id(), [&batch](ProducerEntry& entry) {
        entry.count = 0;
        entry.foreign_last_offset = batch.last_offset();
    });
    return completed;
}

void ProducerState::make_foreign() {
    producers_ = producers_in_transaction();
    earlier_.clear();
    change_all(producers_, [](ProducerEntry& producer) {
        if (producer.count > 0) producer.foreign_last_offset = producer.batches().back().last_offset;
        producer.count = 0;
    });
}

std::optional<CompletedTransaction> ProducerState::apply_own(const BatchView& batch, Timestamp used_at) {
    if (std::exchange(leader_epoch_, batch.partition_leader_epoch()) != batch.partition_leader_epoch())
        leader_start_ = batch.base_offset();
    end_offset_ = std::max(end_offset_, batch.next_offset());
    if (!batch.has_producer_id()) return std::nullopt;
    if (batch.is_control()) return end_transaction(batch, used_at);
    if (!batch.is_transactional()) set_aside_.erase(batch.producer_id());
    change_entry(batch.producer_id(), [&](ProducerEntry& entry) {
        entry.last_used = used_at;
        track_earlier(entry, batch, used_at);
        if (note_data(entry, batch)) open_transactions_[batch.base_offset()] = batch.producer_id();
    });
    return std::nullopt;
}

std::optional<CompletedTransaction> ProducerState::end_transaction(const BatchView& batch, Timestamp used_at) {
    const auto marker = marker_in(batch);
    if (!marker) return std::nullopt;
    const ProducerId id = batch.producer_id();
    Offset first = no_offset;
    change_entry(id, [&](ProducerEntry& entry) {
        entry.last_used = used_at;
        first = entry.current_txn_first_offset;
        note_marker(entry, batch, *marker);
    });
    if (first != no_offset) {
        open_transactions_.erase(first);
        unreplicated_[first] = {batch.base_offset()};
    }
    if (const auto deleted = set_aside_.extract(id)) first = deleted.mapped().current_txn_first_offset;
    if (first == no_offset) return std::nullopt;
    // A search for aborted transactions ends at an entry whose stable offset is beyond its range.
    Offset stable = open_transactions_.empty() ? batch.base_offset() + 1 : open_transactions_.begin()->first;
    for (const auto& [other, deleted] : set_aside_) stable = std::min(stable, deleted.current_txn_first_offset);
    return CompletedTransaction{id, first, batch.base_offset(), stable, !marker->commit};
}

const ProducerEntry* ProducerState::find(ProducerId id) const {
    return producers_.find(id);
}

std::span<const ProducerBatch> ProducerState::earlier_batches(ProducerId id) const {
    const Earlier* earlier = earlier_.find(id);
    return earlier != nullptr ? earlier->batches : std::span<const ProducerBatch>();
}

Producers ProducerState::producers_in_transaction() const {
    Producers open;
    for (const auto& [first_offset, id] : open_transactions_)
        if (const ProducerEntry* entry = find(id)) open.set(id, *entry);
    return open;
}

void ProducerState::remove_expired(Timestamp now, std::int64_t expiration_ms) {
    producers_.erase_if([&](ProducerId, const ProducerEntry& entry) {
        return !entry.in_transaction() && now - entry.last_used >= expiration_ms;
    });
    earlier_.erase_if([&](ProducerId id, const Earlier& earlier) {
        return now - earlier.changed_at >= earlier_lifetime_ms || !producers_.contains(id);
    });
    std::erase_if(set_aside_, [&](const auto& item) { return now - item.second.last_used >= expiration_ms; });
}

void ProducerState::set_deleted_transactions_aside(Offset log_start) {
    for (auto open = open_transactions_.begin(); open != open_transactions_.end() && open->first < log_start;) {
        const ProducerId id = open->second;
        ProducerEntry entry = *find(id);
        if ((entry.count == 0 ? entry.foreign_last_offset : entry.batches().back().last_offset) >= log_start) {
            ++open;
            continue;
        }
        set_aside_.try_emplace(id, entry);
        entry.current_txn_first_offset = no_offset;
        entry.count == 0 ? producers_.erase(id) : producers_.set(id, entry);
        open = open_transactions_.erase(open);
    }
}

void ProducerState::on_recovered(Timestamp now, std::int64_t expiration_ms) {
    const Timestamp earliest = now - (expiration_ms - std::min(recovery_grace_ms, expiration_ms));
    change_all(producers_,
               [&](ProducerEntry& entry) { entry.last_used = std::clamp(entry.last_timestamp, earliest, now); });
    change_all(earlier_, [now](Earlier& earlier) { earlier.changed_at = now; });
}

std::optional<Offset> ProducerState::first_unstable_offset() const {
    std::optional<Offset> first;
    if (!open_transactions_.empty()) first = open_transactions_.begin()->first;
    if (!unreplicated_.empty() && (!first || unreplicated_.begin()->first < *first))
        first = unreplicated_.begin()->first;
    return first;
}

void ProducerState::on_high_watermark(Offset high_watermark) {
    std::erase_if(unreplicated_, [&](const auto& item) { return item.second.last_offset < high_watermark; });
}

void ProducerState::clear(Offset end) {
    *this = {};
    end_offset_ = end;
}

}  // namespace moldau::storage
