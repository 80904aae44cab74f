#include "store/downloads.h"

#include <algorithm>

namespace moldau::remote {

using runtime::Task;
using tiering::SegmentPtr;

namespace {

using namespace std::chrono_literals;

/// After that time without use, a piece gives way to a reader that waits.
constexpr runtime::Duration piece_grace = 1s;
/// The same for a piece that its reader has yet to get, and for giving way to reading ahead. A consumed piece stays so
/// long for other readers.
constexpr runtime::Duration piece_lifetime = 10s;
/// Unread pieces and indexes stay so long if there is room. It is the default of max.poll.interval.ms.
constexpr runtime::Duration max_reader_pause = 5min;
constexpr runtime::Duration upkeep_interval = 100ms;
constexpr runtime::Duration retry_interval = 1s;
constexpr std::size_t pieces_in_budget = 16;
constexpr std::size_t min_piece_bytes = 64 << 10;
/// Bounds the number of entries, which are searched one by one.
constexpr std::size_t max_pieces = 4096;
/// Pieces begin and end at the marks of an index. Closer marks waste less of a download, but take more memory.
constexpr std::size_t min_mark_distance_bytes = 128 << 10;
constexpr std::size_t max_marks = 2048;
constexpr std::size_t max_pieces_ahead = 12;
/// Several smaller downloads at once arrive sooner than one large one.
constexpr std::size_t min_pieces_ahead = 4;

}  // namespace

Downloads::Downloads(runtime::Shard& shard, Bucket& bucket, std::size_t budget_bytes, Ports ports)
    : shard_(shard),
      bucket_(bucket),
      budget_bytes_(budget_bytes),
      piece_bytes_(
          std::min(std::max(budget_bytes / pieces_in_budget, min_piece_bytes), bucket.options().max_piece_bytes)),
      ports_(std::move(ports)) {}

Result<std::shared_ptr<tiering::SegmentIndex>> Downloads::index(const SegmentPtr& segment) {
    if (scheduler_.is_stopped()) return nullptr;
    const auto [entry, is_new] = indexes_.try_emplace(segment->name.id);
    entry->second.used_at = shard_.now();
    if (entry->second.failure) return std::unexpected(*entry->second.failure);
    if (!is_new) return entry->second.index;
    scheduler_.spawn(load_index(segment));
    start_upkeep();
    return nullptr;
}

Downloads::Pieces::iterator Downloads::find_piece(const PieceKey& key) {
    auto found = pieces_.upper_bound(key);
    if (found == pieces_.begin()) return pieces_.end();
    --found;
    const bool spans = found->first.first == key.first && key.second < found->second.end() && !found->second.failure;
    return spans || found->first == key ? found : pieces_.end();
}

tiering::ObjectPart Downloads::plan_piece(const PieceKey& key, const tiering::SegmentIndex& index,
                                          std::size_t wanted_bytes) const {
    const std::uint64_t position = key.second;
    std::uint64_t limit = position + std::min(wanted_bytes, piece_bytes_);
    if (const auto later = pieces_.upper_bound(key); later != pieces_.end() && later->first.first == key.first)
        limit = std::min(limit, later->first.second);
    tiering::ObjectPart next = index.piece_after({position, 0});
    while (next.size_bytes > 0 && index.piece_after(next).position <= limit) next = index.piece_after(next);
    // The index may be sparse.
    return {position, std::min<std::uint64_t>(next.position - position, 2 * piece_bytes_)};
}

Result<std::shared_ptr<const PieceFile>> Downloads::piece(const SegmentPtr& segment, const tiering::SegmentIndex& index,
                                                          Offset from, std::size_t wanted_bytes) {
    if (scheduler_.is_stopped()) return nullptr;
    const tiering::ObjectPart part = index.piece_for(from);
    MOLDAU_ASSERT(part.size_bytes > 0);
    const PieceKey key{segment->name.id, part.position};
    auto found = find_piece(key);
    if (found != pieces_.end() && found->first != key && found->second.file) {
        const auto& batches = found->second.file->piece().batches;
        if (from < batches.front().first || from >= batches.back().end) found = pieces_.end();
    }
    const bool is_new = found == pieces_.end();
    if (is_new) found = pieces_.emplace(key, PieceEntry{segment, plan_piece(key, index, wanted_bytes)}).first;
    PieceEntry& entry = found->second;
    entry.used_at = shard_.now();
    if (entry.failure) return std::unexpected(*entry.failure);
    if (entry.file) return entry.file;
    entry.is_owed = true;
    if (!is_new) return nullptr;
    queue_.push_back(key);
    admit_queued();
    start_upkeep();
    return nullptr;
}

const Downloads::PieceEntry* Downloads::piece_ahead(const SegmentPtr& segment, const tiering::SegmentIndex& index,
                                                    std::uint64_t position, std::size_t wanted_bytes) {
    const PieceKey key{segment->name.id, position};
    if (const auto found = find_piece(key); found != pieces_.end()) {
        found->second.used_at = shard_.now();
        return found->second.failure ? nullptr : &found->second;
    }
    const tiering::ObjectPart part = plan_piece(key, index, wanted_bytes);
    const bool is_throttled = bucket_.traffic().downloads.wait_time(shard_.now()) > runtime::Duration();
    if (scheduler_.is_stopped() || !queue_.empty() || is_throttled || !make_room(weight_of(part.size_bytes), false))
        return nullptr;
    PieceEntry& entry = pieces_[key] = {.segment = segment, .part = part};
    begin_download(key, entry);
    start_upkeep();
    return &entry;
}

void Downloads::read_ahead(std::span<const tiering::Link> links, Offset from, Offset end, std::uint64_t ahead_bytes,
                           std::size_t request_bytes) {
    const std::uint64_t wanted_bytes =
        std::min<std::uint64_t>(std::max<std::uint64_t>(ahead_bytes / min_pieces_ahead, request_bytes), piece_bytes_);
    std::uint64_t covered_bytes = 0;
    std::size_t pieces = 0;
    const auto wants_more_of = [&](const tiering::RemoteSegment& segment) {
        const std::uint64_t next_bytes = std::min<std::uint64_t>(wanted_bytes, segment.size_bytes);
        return pieces < max_pieces_ahead && covered_bytes + next_bytes / 2 < ahead_bytes;
    };
    for (const tiering::Link& link : links) {
        const SegmentPtr& segment = link.segment;
        if (std::max(from, link.start) >= end || !wants_more_of(*segment)) return;
        const std::shared_ptr<tiering::SegmentIndex> marks = index(segment).value_or(nullptr);
        if (!marks) {
            covered_bytes += segment->size_bytes;
            ++pieces;
            continue;
        }
        tiering::ObjectPart part = marks->piece_for(std::max(from, link.start));
        for (; part.size_bytes > 0 && wants_more_of(*segment); ++pieces) {
            const PieceEntry* entry = piece_ahead(segment, *marks, part.position, wanted_bytes);
            if (entry == nullptr) return;
            covered_bytes += entry->end() - part.position;
            part = marks->piece_after({entry->end() - 1, 0});
        }
    }
}

void Downloads::on_read(const tiering::RemoteSegment& segment, std::uint64_t position, bool is_consumed) {
    const auto found = pieces_.find({segment.name.id, position});
    if (found == pieces_.end()) return;
    found->second.is_owed = false;
    found->second.is_consumed = is_consumed;
    if (is_consumed) admit_queued();
}

std::size_t Downloads::weight_of(std::uint64_t size_bytes) const {
    return std::max<std::size_t>({size_bytes, budget_bytes_ / max_pieces, 1});
}

bool Downloads::make_room(std::size_t bytes, bool is_for_reader) {
    const std::size_t limit = is_for_reader ? budget_bytes_ : budget_bytes_ / 2;
    const runtime::TimePoint now = shard_.now();
    const auto may_go = [&](const PieceEntry& entry) {
        const runtime::Duration grace = entry.is_owed || !is_for_reader ? piece_lifetime : piece_grace;
        return entry.file && (entry.is_consumed || now - entry.used_at >= grace);
    };
    const auto rank = [&](const auto& each) {
        return std::tuple(!may_go(each.second), !each.second.is_consumed, each.second.used_at);
    };
    while (piece_bytes_used_ > 0 && piece_bytes_used_ + bytes > limit) {
        const auto victim = std::ranges::min_element(pieces_, {}, rank);
        if (!may_go(victim->second)) return false;
        piece_bytes_used_ -= victim->second.bytes;
        pieces_.erase(victim);
    }
    return true;
}

void Downloads::admit_queued() {
    while (!scheduler_.is_stopped() && !queue_.empty()) {
        const PieceKey key = queue_.front();
        PieceEntry& entry = pieces_.at(key);
        if (shard_.now() - entry.used_at > piece_lifetime) {
            // Its reader may be gone. If not, it asks again.
            shard_.post([this, partition = entry.segment->partition()] { ports_.notify(partition); });
            pieces_.erase(key);
        } else if (bucket_.traffic().downloads.wait_time(shard_.now()) == runtime::Duration() &&
                   make_room(weight_of(entry.part.size_bytes), true)) {
            begin_download(key, entry);
        } else {
            return;
        }
        queue_.pop_front();
    }
}

void Downloads::begin_download(const PieceKey& key, PieceEntry& entry) {
    entry.bytes = weight_of(entry.part.size_bytes);
    piece_bytes_used_ += entry.bytes;
    bucket_.traffic().downloads.record(entry.part.size_bytes, shard_.now());
    scheduler_.spawn(load_piece(key));
}

// Only this task erases an entry that is being loaded.
Task<void> Downloads::load_piece(PieceKey key) {
    PieceEntry& entry = pieces_.at(key);
    const SegmentPtr segment = entry.segment;
    Result<tiering::Piece> piece = co_await bucket_.load_piece(shard_, *segment, entry.part);
    if (!piece && piece.error().code == Errc::corrupt) co_await isolate_damage(*segment, entry.part);
    if (!piece) co_await hold_failure(*segment, piece.error(), entry.failure);
    piece_bytes_used_ -= entry.bytes;
    if (piece) {
        entry.bytes = weight_of(piece->bytes.capacity());
        piece_bytes_used_ += entry.bytes;
        entry.file = std::make_shared<const PieceFile>(std::move(*piece));
        entry.used_at = shard_.now();
    } else {
        pieces_.erase(key);
    }
    ports_.notify(segment->partition());
    admit_queued();
}

Task<void> Downloads::isolate_damage(const tiering::RemoteSegment& segment, tiering::ObjectPart damaged) {
    auto entry = indexes_.find(segment.name.id);
    if (entry == indexes_.end() || entry->second.isolated.contains(damaged.position)) co_return;
    const auto intact = co_await bucket_.find_after_damage(shard_, segment, damaged);
    entry = indexes_.find(segment.name.id);
    if (!intact || entry == indexes_.end() || !entry->second.index) co_return;
    entry->second.isolated.insert(damaged.position);
    if (*intact) entry->second.index->split_at(**intact);
}

Task<void> Downloads::load_index(SegmentPtr segment) {
    const std::size_t mark_distance_bytes =
        std::min(std::max<std::size_t>(segment->size_bytes / max_marks, min_mark_distance_bytes), piece_bytes_);
    Result<tiering::SegmentIndex> index = co_await bucket_.load_index(shard_, *segment, mark_distance_bytes);
    IndexEntry& entry = indexes_.at(segment->name.id);
    if (index) {
        entry.bytes = index->memory_bytes();
        index_bytes_used_ += entry.bytes;
        entry.index = std::make_shared<tiering::SegmentIndex>(std::move(*index));
        entry.used_at = shard_.now();
    } else {
        co_await hold_failure(*segment, index.error(), entry.failure);
        indexes_.erase(segment->name.id);
    }
    ports_.notify(segment->partition());
}

Task<void> Downloads::hold_failure(const tiering::RemoteSegment& segment, const Error& error,
                                   std::optional<Error>& failure) {
    if (scheduler_.is_stopped()) co_return;
    if (error.code == Errc::corrupt || error.code == Errc::unsupported || error.code == Errc::not_found) {
        // Consumers would take not_found for a deleted offset, and reset their position.
        failure = Error{error.code == Errc::corrupt ? Errc::corrupt : Errc::io, error.message};
        ports_.notify(segment.partition());
    } else {
        ports_.warn(fmt::format("{}-{}: readers wait for remote storage: {}", segment.name.topic,
                                segment.name.partition, error.message));
    }
    co_await scheduler_.wait(shard_.now() + retry_interval);
}

void Downloads::drop_idle() {
    const runtime::TimePoint now = shard_.now();
    std::erase_if(pieces_, [&](const auto& each) {
        const runtime::Duration lifetime = each.second.is_consumed ? piece_lifetime : max_reader_pause;
        if (!each.second.file || now - each.second.used_at <= lifetime) return false;
        piece_bytes_used_ -= each.second.bytes;
        return true;
    });
    paces_.forget_before(now - max_reader_pause);
    std::erase_if(indexes_, [&](const auto& each) {
        const bool is_crowded = index_bytes_used_ > budget_bytes_ / 4;
        if (!each.second.index || now - each.second.used_at <= (is_crowded ? piece_lifetime : max_reader_pause))
            return false;
        index_bytes_used_ -= each.second.bytes;
        return true;
    });
}

void Downloads::start_upkeep() {
    if (!std::exchange(has_upkeep_, true)) scheduler_.spawn(run_upkeep());
}

Task<void> Downloads::run_upkeep() {
    while (!scheduler_.is_stopped() && !(pieces_.empty() && indexes_.empty())) {
        const runtime::Duration interval = pieces_.empty() ? retry_interval : upkeep_interval;
        co_await scheduler_.wait(shard_.now() + interval);
        drop_idle();
        admit_queued();
    }
    has_upkeep_ = false;
}

Task<void> Downloads::close() {
    co_await scheduler_.join();
}

}  // namespace moldau::remote
