#include <algorithm>
#include <set>

#include <fmt/format.h>

#include <moldau/storage/stored_batch.h>
#include <moldau/storage/transaction_entry.h>
#include <moldau/tiering/segment_index.h>

namespace moldau::tiering {
namespace {

constexpr std::size_t offset_entry_bytes = 8;
constexpr std::size_t time_entry_bytes = 12;

/// No checksum covers the offset and the epoch of a batch, so they are compared with the catalogue.
std::string_view find_damage(const RemoteSegment& segment, const storage::StoredBatch& stored, Offset next) {
    const protocol::BatchView batch = stored.view();
    if (!stored.crc_ok()) return "the CRC is wrong";
    if (batch.base_offset() < next || batch.base_offset() >= segment.end || batch.last_offset_delta() < 0 ||
        batch.next_offset() > segment.end)
        return "the offsets do not fit the segment";
    const auto later =
        std::ranges::upper_bound(segment.epochs, batch.last_offset(), {}, &storage::EpochStart::start_offset);
    const bool has_other_epoch = later != segment.epochs.begin() && batch.partition_leader_epoch() != no_leader_epoch &&
                                 batch.partition_leader_epoch() != std::prev(later)->epoch;
    return has_other_epoch ? "the leader epoch does not fit the segment" : "";
}

/// Returns nothing unless `bytes` begin with a whole batch.
ByteView first_batch_of(ByteView bytes) {
    const protocol::ParsedBatch parsed = protocol::parse_batch(bytes);
    const bool is_whole = parsed.status != protocol::BatchStatus::corrupt && parsed.size_bytes <= bytes.size();
    return is_whole ? bytes.first(parsed.size_bytes) : ByteView();
}

Result<std::vector<storage::CompletedTransaction>> parse_aborted(const RemoteSegment& segment, ByteView index) {
    std::vector<storage::CompletedTransaction> aborted;
    for (Offset before = segment.name.start - 1; !index.empty(); before = aborted.back().last_offset) {
        const auto entry = storage::parse_transaction_entry(index, before, segment.end);
        if (!entry) return fail(Errc::corrupt, "the index of aborted transactions is damaged");
        aborted.push_back(*entry);
        index = index.subspan(storage::transaction_entry_bytes);
    }
    return aborted;
}

}  // namespace

Result<Piece> verify_piece(const RemoteSegment& segment, std::uint64_t position, Bytes bytes) {
    Piece piece{position, std::move(bytes), {}};
    std::string_view damage;
    std::size_t size = 0;
    for (Offset next = segment.name.start; damage.empty() && size < piece.bytes.size();) {
        const ByteView batch = first_batch_of(ByteView(piece.bytes).subspan(size));
        if (batch.empty()) break;
        const storage::StoredBatch stored(batch);
        damage = find_damage(segment, stored, next);
        if (!damage.empty()) {
            // The offset of the batch before may be the wrong one.
            if (!piece.batches.empty() && stored.crc_ok()) piece.batches.pop_back();
            break;
        }
        next = stored.view().next_offset();
        size += batch.size();
        piece.batches.push_back(
            {stored.view().base_offset(), next, size, stored.view().max_timestamp(), stored.view().is_transactional()});
    }
    if (piece.batches.empty())
        return fail(Errc::corrupt,
                    fmt::format("at position {}: {}", position + size, damage.empty() ? "no whole batch" : damage));
    piece.bytes.resize(piece.batches.back().end_position);
    return piece;
}

std::optional<IntactBatch> find_after_damage(const RemoteSegment& segment, std::uint64_t position, ByteView bytes,
                                             ByteView offset_index) {
    const auto is_intact = [&](ByteView batch) {
        return !batch.empty() && find_damage(segment, storage::StoredBatch(batch), segment.name.start).empty();
    };
    // If the first batch looks intact, its offsets contradict those of the second. Either may be wrong.
    const ByteView first = first_batch_of(bytes);
    const std::size_t damaged = is_intact(first) ? first.size() : 0;
    std::set<std::uint64_t> starts{damaged};
    for (std::size_t at = 0; at + offset_entry_bytes <= offset_index.size(); at += offset_entry_bytes) {
        const std::uint64_t start = load_big_endian<std::uint32_t>(&offset_index[at + 4]);
        if (start > position + damaged && start < position + bytes.size()) starts.insert(start - position);
    }
    while (!starts.empty()) {
        const std::uint64_t start = starts.extract(starts.begin()).value();
        const ByteView batch = first_batch_of(bytes.subspan(start));
        if (start > damaged && is_intact(batch))
            return IntactBatch{position + start, storage::StoredBatch(batch).view().base_offset()};
        if (!batch.empty()) starts.insert(start + batch.size());
    }
    return std::nullopt;
}

Result<SegmentIndex> SegmentIndex::parse(const RemoteSegment& segment, const Manifest& manifest, ByteView indexes,
                                         std::size_t piece_bytes) {
    SegmentIndex index;
    index.piece_bytes_ = piece_bytes;
    const Offset start = segment.name.start;
    index.marks_.push_back({0, start, true});
    const ByteView offsets = manifest.part_of(indexes, IndexKind::offsets);
    for (std::size_t at = 0; at + offset_entry_bytes <= offsets.size(); at += offset_entry_bytes) {
        const Mark mark{load_big_endian<std::uint32_t>(&offsets[at + 4]),
                        start + load_big_endian<std::int32_t>(&offsets[at])};
        const Mark& last = index.marks_.back();
        if (mark.position >= last.position + piece_bytes && mark.position < segment.size_bytes &&
            mark.offset > last.offset && mark.offset < segment.end)
            index.marks_.push_back(mark);
    }
    if (segment.size_bytes > 0) index.marks_.push_back({segment.size_bytes, segment.end, true});

    index.time_marks_.push_back({Timestamp(INT64_MIN), start});
    const ByteView times = manifest.part_of(indexes, IndexKind::times);
    const std::size_t step = (times.size() / time_entry_bytes / index.marks_.size() + 1) * time_entry_bytes;
    for (std::size_t at = 0; at + time_entry_bytes <= times.size(); at += step) {
        const TimeMark mark{Timestamp(load_big_endian<std::int64_t>(&times[at])),
                            start + load_big_endian<std::int32_t>(&times[at + 8])};
        const TimeMark& last = index.time_marks_.back();
        if (mark.largest_so_far > last.largest_so_far && mark.offset > last.offset && mark.offset < segment.end)
            index.time_marks_.push_back(mark);
    }
    MOLDAU_TRY(aborted, parse_aborted(segment, manifest.part_of(indexes, IndexKind::transactions)));
    index.aborted_ = std::move(aborted);
    if (storage::ProducerState producers;
        producers.decode_snapshot(manifest.part_of(indexes, IndexKind::producers), segment.end))
        index.stable_end_ = producers.first_unstable_offset().value_or(segment.end);
    return index;
}

std::size_t SegmentIndex::memory_bytes() const {
    return sizeof(*this) + std::span(marks_).size_bytes() + std::span(time_marks_).size_bytes() +
           std::span(aborted_).size_bytes();
}

ObjectPart SegmentIndex::piece_at(std::size_t mark) const {
    const std::uint64_t position = marks_[mark].position;
    if (mark + 1 == marks_.size()) return {position, 0};
    // The index may be sparse.
    return {position, std::min<std::uint64_t>(marks_[mark + 1].position - position, 2 * piece_bytes_)};
}

ObjectPart SegmentIndex::piece_for(Offset offset) const {
    const auto later = std::ranges::upper_bound(marks_.begin() + 1, marks_.end(), offset, {}, &Mark::offset);
    return piece_at(static_cast<std::size_t>(later - marks_.begin()) - 1);
}

ObjectPart SegmentIndex::piece_after(const ObjectPart& piece) const {
    const auto later = std::ranges::upper_bound(marks_.begin(), marks_.end() - 1, piece.position, {}, &Mark::position);
    return piece_at(static_cast<std::size_t>(later - marks_.begin()));
}

void SegmentIndex::learn(const Piece& piece) {
    const auto own = std::ranges::lower_bound(marks_, piece.position, {}, &Mark::position);
    if (own == marks_.end() || own->position != piece.position) return;
    const Mark first{piece.position, own->is_verified ? own->offset : piece.batches.front().first, true};
    const Mark end{piece.position + piece.bytes.size(), piece.batches.back().end, true};
    std::vector<Mark> verified{first};
    auto after = own + 1;
    for (; after != marks_.end() && after->position <= end.position; ++after) {
        const auto batch =
            std::ranges::lower_bound(piece.batches, after->position - piece.position, {}, &Piece::Batch::end_position);
        if (after->position < end.position && piece.position + batch->end_position == after->position &&
            batch->end > first.offset)
            verified.push_back({after->position, batch->end, true});
    }
    verified.push_back(end);
    // The marks of the segment's two ends stay, also if the piece contradicts them.
    auto begin = own;
    while (begin - marks_.begin() > 1 && std::prev(begin)->offset >= first.offset) --begin;
    while (marks_.end() - after > 1 && after->offset <= end.offset) ++after;
    marks_.insert(marks_.erase(begin, after), verified.begin(), verified.end());
}

void SegmentIndex::split_at(const IntactBatch& batch) {
    const auto next = std::ranges::lower_bound(marks_.begin() + 1, marks_.end(), batch.position, {}, &Mark::position);
    if (next == marks_.end() || batch.first <= std::prev(next)->offset || batch.first >= next->offset) return;
    if (next->position == batch.position) {
        next->offset = batch.first;
    } else {
        marks_.insert(next, {batch.position, batch.first});
    }
}

Offset SegmentIndex::first_candidate(Timestamp target) const {
    return std::prev(std::ranges::upper_bound(time_marks_, target, {}, &TimeMark::largest_so_far))->offset;
}

}  // namespace moldau::tiering
