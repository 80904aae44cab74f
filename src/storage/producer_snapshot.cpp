// The bytes of ProducerState's snapshots: version i16, CRC-32C u32 of all behind it, and the entries. A producer has
// one entry a remembered batch, oldest first, at least one; Apache Kafka keeps the last of them.

#include <utility>

#include <moldau/base/crc32c.h>
#include <moldau/protocol/reader.h>
#include <moldau/protocol/records/producer_snapshot.h>
#include <moldau/protocol/writer.h>
#include <moldau/storage/producer_state.h>

namespace moldau::storage {
namespace {

using protocol::ProducerSnapshot;

constexpr std::int16_t version = 1;
constexpr std::size_t crc_position = 2;
constexpr std::size_t entries_position = 6;
constexpr std::uint64_t without_entries_bytes = 10;
constexpr std::uint64_t entry_bytes = 46;

ProducerSnapshot::ProducerEntry base_entry(ProducerId id, const ProducerEntry& entry) {
    ProducerSnapshot::ProducerEntry out;
    out.producer_id = id;
    out.epoch = entry.epoch;
    out.last_sequence = protocol::no_sequence;
    out.last_offset = no_offset;
    out.timestamp = entry.last_timestamp;
    out.coordinator_epoch = entry.coordinator_epoch;
    out.current_txn_first_offset = entry.current_txn_first_offset;
    return out;
}

/// Returns the number of offsets that an open transaction without batches spans; 0 if it is unknown.
std::int32_t foreign_span(const ProducerEntry& entry) {
    if (!entry.in_transaction()) return 0;
    const std::int64_t span = entry.foreign_last_offset - entry.current_txn_first_offset + 1;
    return std::in_range<std::int32_t>(span) ? static_cast<std::int32_t>(span) : 0;
}

void add_entries(ProducerSnapshot& snapshot, ProducerId id, const ProducerEntry& entry,
                 std::span<const ProducerBatch> earlier = {}) {
    std::vector<ProducerBatch> joined;
    std::span<const ProducerBatch> batches = entry.batches();
    if (!earlier.empty() && !batches.empty()) {
        joined.assign(earlier.begin(), earlier.end());
        joined.insert(joined.end(), batches.begin(), batches.end());
        batches = joined;
    }
    if (batches.empty())
        snapshot.producer_entries.emplace_back(base_entry(id, entry)).offset_delta = foreign_span(entry);
    for (std::size_t i = 0; i < batches.size(); ++i) {
        ProducerSnapshot::ProducerEntry& out = snapshot.producer_entries.emplace_back(base_entry(id, entry));
        out.last_sequence = batches[i].last_sequence;
        out.last_offset = batches[i].last_offset;
        out.offset_delta = batches[i].offset_delta;
        // The last entry's is the producer's own, which a marker may have moved on.
        if (i + 1 < batches.size()) out.timestamp = batches[i].timestamp;
    }
}

void restore(ProducerEntry& entry, const ProducerSnapshot::ProducerEntry& from, Offset end) {
    entry.take_epoch(from.epoch);
    entry.coordinator_epoch = from.coordinator_epoch;
    entry.last_timestamp = entry.last_used = from.timestamp;
    // Release 0.5.0 wrote checksums there, as negative numbers.
    entry.current_txn_first_offset =
        from.current_txn_first_offset.value() >= 0 ? from.current_txn_first_offset : no_offset;
    if (from.last_offset.value() < 0) {
        const std::int64_t spanned = end - entry.current_txn_first_offset;
        if (entry.in_transaction())
            entry.foreign_last_offset = from.offset_delta > 0 && from.offset_delta < spanned
                                            ? entry.current_txn_first_offset + (from.offset_delta - 1)
                                            : end - 1;
        return;
    }
    entry.add({.last_sequence = from.last_sequence,
               .offset_delta = from.offset_delta,
               .last_offset = from.last_offset,
               .timestamp = from.timestamp});
}

}  // namespace

Bytes ProducerState::encode_snapshot() const {
    ProducerSnapshot snapshot;
    for (const auto& [id, entry] : producers_)
        if (!set_aside_.contains(id)) add_entries(snapshot, id, entry, earlier_batches(id));
    for (const auto& [id, deleted] : set_aside_) {
        const ProducerEntry* later = find(id);
        ProducerEntry entry = later != nullptr ? *later : deleted;
        entry.current_txn_first_offset = deleted.current_txn_first_offset;
        add_entries(snapshot, id, entry);
    }
    protocol::Writer writer;
    writer.integer(version);
    snapshot.encode(writer, version);
    Bytes file = writer.take();
    store_big_endian(file.data() + crc_position, crc32c(ByteView(file).subspan(entries_position)));
    return file;
}

std::uint64_t ProducerState::max_snapshot_bytes() const {
    return without_entries_bytes +
           (producers_.size() + set_aside_.size()) * ProducerEntry::retained_batches * entry_bytes +
           earlier_.size() * max_earlier_batches * entry_bytes;
}

Result<> ProducerState::decode_snapshot(ByteView file, Offset end) {
    if (file.size() < entries_position)
        return fail(Errc::corrupt, "the producer snapshot is damaged: it ends in its header");
    protocol::Reader reader(file);
    if (const auto found = reader.integer<std::int16_t>(); found != version)
        return fail(Errc::corrupt,
                    fmt::format("version {} of a producer snapshot; only version 1 is supported", found));
    const ProducerSnapshot snapshot = ProducerSnapshot::decode(reader, version);
    if (const auto finished = reader.finish("producer snapshot"); !finished)
        return fail(Errc::corrupt, finished.error().message);
    if (snapshot.crc != crc32c(file.subspan(entries_position)))
        return fail(Errc::corrupt, "the CRC of a producer snapshot is wrong, so it is damaged");
    clear(end);
    for (const ProducerSnapshot::ProducerEntry& stored : snapshot.producer_entries) {
        const ProducerId id = stored.producer_id;
        if (!producers_.contains(id)) producers_.set(id, {});
        producers_.update(id, [&](ProducerEntry& entry) {
            if (entry.epoch != stored.epoch) {
                earlier_.erase(id);
            } else if (entry.count == ProducerEntry::retained_batches && stored.last_offset >= Offset(0)) {
                keep_earlier(id, entry.batch.front(), stored.timestamp);
            }
            restore(entry, stored, end);
        });
    }
    for (const auto& [id, entry] : producers_)
        if (entry.in_transaction()) open_transactions_[entry.current_txn_first_offset] = id;
    return {};
}

}  // namespace moldau::storage
