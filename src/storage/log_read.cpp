// Finding offsets and timestamps.

#include <algorithm>

#include <fmt/format.h>

#include <moldau/protocol/message_set.h>
#include <moldau/protocol/record_walk.h>
#include <moldau/storage/log.h>
#include <moldau/storage/log_names.h>
#include <moldau/storage/stored_batch.h>

#include "segment.h"

namespace moldau::storage {
namespace {

using protocol::BatchView;

// As when batches are appended (ValidatorConfig::max_decompressed_bytes): it bounds the time, for nothing is held.
constexpr std::size_t max_decompressed_bytes = 256UL << 20;

/// The first record of `batch` at or behind `from` for which `matches` its timestamp.
template <class Matches>
Result<std::optional<TimestampAndOffset>> find_record(const BatchView& batch, Offset from,
                                                      protocol::Decompressor& decompressor, Matches matches) {
    // One record alone is what the header says.
    if (batch.count() == 1 && batch.last_offset_delta() == 0 && batch.base_offset() >= from &&
        matches(batch.max_timestamp()))
        return TimestampAndOffset{batch.max_timestamp(), batch.base_offset(), batch.partition_leader_epoch()};
    if (!batch.codec()) return fail(Errc::corrupt, "the log is damaged: it has a batch of an unknown codec");
    protocol::RecordWalk records(batch, decompressor, max_decompressed_bytes);
    protocol::RecordSkeleton record;
    while (records.next(record)) {
        const Timestamp timestamp = protocol::timestamp_of(batch, record);
        const Offset offset = batch.base_offset() + record.offset_delta;
        if (offset < from || !matches(timestamp)) continue;
        return TimestampAndOffset{timestamp, offset, batch.partition_leader_epoch()};
    }
    if (records.decompression_error()) return std::unexpected(*records.decompression_error());
    if (!records.damage().empty()) return fail(Errc::corrupt, std::string(records.damage()));
    return std::nullopt;
}

}  // namespace

Result<std::optional<TimestampAndOffset>> find_in_batch(ByteView batch, Offset from, Timestamp target,
                                                        protocol::Decompressor& decompressor) {
    Bytes upgraded;
    if (StoredBatch(batch).view().magic() != protocol::current_magic) {
        MOLDAU_TRY(converted, protocol::upgrade_message(batch, decompressor, max_decompressed_bytes));
        batch = upgraded = std::move(converted);
    }
    return find_record(BatchView(batch), from, decompressor, [&](Timestamp timestamp) { return timestamp >= target; });
}

Result<std::uint64_t> Log::end_position(std::size_t segment, Offset up_to) const {
    if (up_to >= end_of(segment)) return files_.segments[segment]->size_bytes();
    MOLDAU_TRY(place, files_.locate(up_to));
    return place && place->segment == segment ? place->batch.position : files_.segments[segment]->size_bytes();
}

Result<LogSlice> Log::read(const ReadRequest& request) const {
    if (request.from < (request.reads_deleted ? files_.first_segment_base() : local_start()) || request.from > log_end_)
        return fail(Errc::not_found, fmt::format("{}: offset {} is outside of {} to {}", files_.directory, request.from,
                                                 local_start(), log_end_));
    LogSlice slice;
    if (request.from >= std::min(request.up_to, log_end_)) return slice;
    MOLDAU_TRY(place, files_.locate(request.from));
    if (!place) return slice;
    Segment& segment = *files_.segments[place->segment];
    // It would be taken for one that may not be read yet.
    if (place->batch.last_offset >= end_of(place->segment))
        return segment.damage_at(place->batch.position, {Errc::corrupt, "the offsets are higher than the segment's"});
    if (place->batch.base_offset >= request.up_to) return slice;
    MOLDAU_TRY(end, end_position(place->segment, request.up_to));
    std::size_t wanted = request.max_bytes;
    if (request.at_least_one) wanted = std::max<std::size_t>(wanted, place->batch.size_bytes);
    slice.segment_base = segment.base();
    slice.first_offset = place->batch.base_offset;
    slice.first_batch_incomplete = wanted < place->batch.size_bytes;
    slice.readable_bytes = end - std::min(end, place->batch.position);
    slice.later_segment_follows = request.up_to > end_of(place->segment);
    // A batch that only partly lies below `up_to` is not there yet.
    if (end <= place->batch.position || wanted == 0) return slice;
    MOLDAU_TRY(file, segment.file());
    slice.file = file;
    slice.position = place->batch.position;
    slice.size_bytes = std::min<std::uint64_t>(wanted, end - place->batch.position);
    if (!place->is_recent) MOLDAU_CHECK(add_check(slice, place->segment, request.from));
    return slice;
}

Result<> Log::add_check(LogSlice& slice, std::size_t index, Offset from) const {
    Segment& segment = *files_.segments[index];
    const std::uint64_t anchor = SliceCheck::anchor_of(slice.position, slice.first_offset > from);
    if (segment.is_intact(anchor, slice.position + slice.size_bytes)) return {};
    // Two entries back: of the batches from there on the first is not remembered, and the one before the slice must be.
    MOLDAU_TRY(near, segment.offset_index().floor(std::min(from, slice.first_offset) - 1));
    MOLDAU_TRY(entry, segment.offset_index().floor(near.offset - 1));
    slice.check =
        std::make_shared<SliceCheck>(SliceCheck{.path = segment.path(suffix::log),
                                                .segment_bytes = segment.size_bytes(),
                                                .segment_base = segment.base(),
                                                .segment_end = end_of(index),
                                                .latest_epoch = epochs_.latest_epoch().value_or(LeaderEpoch(INT32_MAX)),
                                                .from = from,
                                                .begin = std::min(slice.position, entry.position),
                                                .verified = segment.verified()});
    return {};
}

Result<Offset> Log::offset_behind(std::size_t index, const LogSlice& slice) const {
    Segment& segment = *files_.segments[index];
    MOLDAU_TRY(entry, segment.offset_index().first_at(slice.position + slice.size_bytes));
    if (!entry) return end_of(index);
    MOLDAU_TRY(file, segment.file());
    BatchScanner scanner(*file, entry->position, segment.size_bytes(), BatchScanner::Depth::headers, files_.scratch);
    // An entry that leads beside a batch was not written for this content.
    if (!scanner.next() || scanner.batch().base_offset() <= slice.first_offset) return end_of(index);
    return scanner.batch().base_offset();
}

Result<std::vector<AbortedTransaction>> Log::aborted_in(const LogSlice& slice, const ReadRequest& request) const {
    std::vector<AbortedTransaction> found;
    const std::size_t first = files_.index_of(slice.segment_base);
    std::optional<Offset> end;  // not looked for where nothing was aborted
    // A marker may be in a later segment than what it aborts.
    for (std::size_t i = first; i < files_.segments.size(); ++i) {
        TransactionIndex& index = files_.segments[i]->transaction_index();
        if (index.is_empty()) continue;
        if (!end) {
            MOLDAU_TRY(behind, offset_behind(first, slice));
            end = std::min(request.up_to, behind);
        }
        MOLDAU_TRY(complete, index.collect({.begin = request.from, .end = *end, .segment_end = end_of(i)}, found));
        if (complete) break;
    }
    return found;
}

Result<std::optional<TimestampAndOffset>> Log::search_segment(Segment& segment, Offset from, Timestamp target,
                                                              protocol::Decompressor& decompressor) const {
    MOLDAU_TRY(lower, segment.time_index().floor(target));
    MOLDAU_TRY(entry, segment.offset_index().floor(std::max(lower.offset, from)));
    MOLDAU_TRY(file, segment.file());
    BatchScanner scanner(*file, entry.position, segment.size_bytes(), BatchScanner::Depth::headers, files_.scratch);
    while (scanner.next()) {
        if (scanner.batch().max_timestamp() < target || scanner.batch().last_offset() < from) continue;
        Bytes whole(scanner.size_bytes());
        MOLDAU_TRY(read, file->read_at(whole, scanner.position()));
        if (read != whole.size()) return fail(Errc::corrupt, segment.path(suffix::log) + " became shorter");
        auto found = find_in_batch(whole, from, target, decompressor);
        if (!found) return std::unexpected(std::move(found).error().within(segment.path(suffix::log)));
        if (*found) return found;
    }
    if (!scanner.status()) return std::unexpected(scanner.status().error());
    return std::nullopt;
}

Result<std::optional<TimestampAndOffset>> Log::find_by_timestamp(Timestamp target,
                                                                 protocol::Decompressor& decompressor) const {
    for (const auto& segment : files_.segments) {
        if (segment->size_bytes() == 0) continue;
        MOLDAU_TRY(largest, segment->largest_timestamp());
        if (largest.timestamp < target) continue;
        MOLDAU_TRY(found, search_segment(*segment, log_start_, target, decompressor));
        if (found) return found;
    }
    return std::nullopt;
}

Result<std::optional<TimestampAndOffset>> Log::find_max_timestamp(protocol::Decompressor& decompressor) const {
    Segment* latest = nullptr;
    TimeIndex::Entry best;
    for (const auto& segment : files_.segments) {
        if (segment->size_bytes() == 0) continue;
        MOLDAU_TRY(largest, segment->largest_timestamp());
        if (latest != nullptr && largest.timestamp <= best.timestamp) continue;
        latest = segment.get();
        best = largest;
    }
    if (latest == nullptr || best.timestamp == no_timestamp) return std::nullopt;
    // As in Apache Kafka, a deleted record counts until its segment is removed.
    return search_segment(*latest, latest->base(), best.timestamp, decompressor);
}

}  // namespace moldau::storage
