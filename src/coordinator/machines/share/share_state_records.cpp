// Reads and writes the records of __share_group_state, in Apache Kafka's format.

#include <algorithm>

#include <moldau/coordinator/share_state_machine.h>
#include <moldau/protocol/records/share_snapshot_key.h>
#include <moldau/protocol/records/share_snapshot_value.h>
#include <moldau/protocol/records/share_update_key.h>
#include <moldau/protocol/records/share_update_value.h>

#include "../group/record_codec.h"

namespace moldau::coordinator {
namespace {

template <class Key>
Bytes encode_share_key(const share::ShareKey& key) {
    return encode_key(
        Key{.group_id = protocol::Text::borrow(key.group), .topic_id = key.topic, .partition = key.partition});
}

}  // namespace

void ShareStateMachine::apply(const Update& update, Stored& stored) {
    if (update.leader_epoch != no_leader_epoch) stored.leader_epoch = update.leader_epoch;
    if (update.start != no_offset) stored.start = update.start;
    stored.finished = update.finished;
    for (const share::StateRange& range : update.ranges)
        if (range.is_valid()) stored.ranges.merge(range);
    stored.ranges.remove_before(stored.start);
}

Record ShareStateMachine::snapshot_record(const share::ShareKey& key, const Stored& stored) {
    protocol::ShareSnapshotValue value{.snapshot_epoch = stored.snapshot_epoch,
                                       .state_epoch = stored.state_epoch,
                                       .leader_epoch = stored.leader_epoch,
                                       .start_offset = stored.start,
                                       .delivery_complete_count = stored.finished,
                                       .create_timestamp = stored.created_at,
                                       .write_timestamp = stored.written_at};
    share::append_batches(stored.ranges.list(), value.state_batches);
    return {encode_share_key<protocol::ShareSnapshotKey>(key), encode_value(value, 0)};
}

Record ShareStateMachine::tombstone_record(const share::ShareKey& key) {
    return {encode_share_key<protocol::ShareSnapshotKey>(key), std::nullopt};
}

Record ShareStateMachine::update_record(const share::ShareKey& key, const Stored& stored, const Update& update,
                                        Timestamp now) const {
    if (stored.updates >= options_.updates_per_snapshot) {
        Stored next = stored;
        apply(update, next);
        ++next.snapshot_epoch;
        next.created_at = next.written_at = now;
        return snapshot_record(key, next);
    }
    protocol::ShareUpdateValue value{.snapshot_epoch = stored.snapshot_epoch,
                                     .leader_epoch = update.leader_epoch,
                                     .start_offset = update.start,
                                     .delivery_complete_count = update.finished};
    share::append_batches(update.ranges, value.state_batches);
    return {encode_share_key<protocol::ShareUpdateKey>(key), encode_value(value, 0)};
}

Result<> ShareStateMachine::replay(const LogEntry& entry, const protocol::RecordView& record) {
    if (!record.key) return fail(Errc::corrupt, "a record without key");
    log_end_ = entry.offset + 1;
    protocol::Reader reader(*record.key);
    const auto kind = reader.integer<std::int16_t>();
    if (kind != protocol::ShareSnapshotKey::record_key && kind != protocol::ShareUpdateKey::record_key) return {};
    const auto decoded = protocol::ShareSnapshotKey::decode(reader, 0);  // both keys have the same fields
    if (!reader.ok()) return fail(Errc::corrupt, fmt::format("the key of a share partition: {}", reader.error()));
    const share::ShareKey key{decoded.group_id.str(), decoded.topic_id, decoded.partition};
    if (!record.value) {
        states_.erase(key);
        return {};
    }
    if (kind == protocol::ShareSnapshotKey::record_key) {
        MOLDAU_TRY(value, decode_value<protocol::ShareSnapshotValue>(*record.value));
        Stored stored{.snapshot_epoch = value.snapshot_epoch,
                      .state_epoch = value.state_epoch,
                      .created_at = value.create_timestamp,
                      .written_at = value.write_timestamp,
                      .snapshot_offset = entry.offset};
        apply({value.leader_epoch, value.start_offset, value.delivery_complete_count,
               share::ranges_of(value.state_batches)},
              stored);
        states_.insert_or_assign(key, std::move(stored));
        return {};
    }
    MOLDAU_TRY(value, decode_value<protocol::ShareUpdateValue>(*record.value));
    // After pruning, updates precede the snapshot that replaces them.
    const auto found = states_.find(key);
    if (found == states_.end()) return {};
    apply(
        {value.leader_epoch, value.start_offset, value.delivery_complete_count, share::ranges_of(value.state_batches)},
        found->second);
    ++found->second.updates;
    return {};
}

}  // namespace moldau::coordinator
