// How readers get the records below the local start.

#include <algorithm>

#include "log/tiered_log.h"

namespace moldau::remote {

using replication::RemoteRecords;
using runtime::Task;
using storage::AbortedTransaction;
using storage::TimestampAndOffset;
using tiering::Link;
using tiering::Piece;

namespace {

/// The index of times leads a search close to its record.
constexpr std::size_t search_piece_bytes = 1 << 20;
/// No more pieces than that are in memory.
constexpr int max_index_corrections = 1024;

std::size_t begin_of(const Piece& piece, std::size_t batch) {
    return batch == 0 ? 0 : piece.batches[batch - 1].end_position;
}

}  // namespace

std::unexpected<Error> TieredLog::missing(Offset offset) {
    return fail(Errc::io, fmt::format("offset {} of {}-{} is neither on this broker nor in a known remote segment; see "
                                      "docs/operating/tiering.md",
                                      offset, log().name().topic, key_.second));
}

Result<std::optional<TieredLog::Place>> TieredLog::locate(Offset& from, std::size_t wanted_bytes) {
    for (int corrections = 0; from < log().local_start();) {
        const std::span<const Link> links = tiering::links_from(readable_chain(), from);
        if (links.empty() || links.front().start > from) return missing(from);
        const Link& link = links.front();
        MOLDAU_TRY(index, tools_.downloads.index(link.segment));
        if (!index) return std::nullopt;
        if (index->piece_for(from).size_bytes == 0) {
            from = link.end;
            continue;
        }
        MOLDAU_TRY(file, tools_.downloads.piece(link.segment, *index, from, wanted_bytes));
        if (!file) return std::nullopt;
        const Piece& piece = file->piece();
        index->learn(piece);
        const auto batch = std::ranges::upper_bound(piece.batches, from, {}, &Piece::Batch::end);
        const std::uint64_t position = index->piece_for(from).position;
        const bool is_other_piece = position < piece.position || position >= piece.position + piece.bytes.size();
        if (is_other_piece && ++corrections > max_index_corrections)
            return fail(
                Errc::corrupt,
                fmt::format("the offsets in {} contradict each other, so this remote segment or its index is damaged",
                            link.segment->name.stem()));
        if (is_other_piece || batch == piece.batches.end() || batch->first >= link.end) {
            tools_.downloads.on_read(*link.segment, piece.position, true);
            if (!is_other_piece) from = link.end;
            continue;
        }
        return Place{links, file, static_cast<std::size_t>(batch - piece.batches.begin())};
    }
    from = log().local_start();
    return Place{};
}

Result<std::optional<RemoteRecords>> TieredLog::read(const storage::ReadRequest& request, bool lists_aborted) {
    auto records = read_downloaded(request, lists_aborted);
    if (records) return records;
    const runtime::TimePoint now = tools_.shard.now();
    const bool goes_on = read_failures_ && read_failures_->goes_on_at(now);
    read_failures_ = {goes_on ? read_failures_->first : now, now, records.error().message};
    return records;
}

Result<std::optional<RemoteRecords>> TieredLog::read_downloaded(const storage::ReadRequest& request,
                                                                bool lists_aborted) {
    if (!snapshot_.copies || is_closed_) return std::nullopt;
    follow_deletions();
    // The reader finds it out of range next time. A follower may learn of a deletion before it gets the new log start.
    if (request.from <
        tiering::start_after_deletions(*snapshot_.copies, readable_chain(), log().log_start(), log().local_start()))
        return std::nullopt;
    storage::ReadRequest rest = request;
    Downloads& downloads = tools_.downloads;
    const std::uint64_t ahead_bytes = downloads.paces().on_request(key_, request.from, tools_.shard.now());
    const auto read_ahead = [&](Offset from) {
        downloads.read_ahead(tiering::links_from(readable_chain(), from), from, log().local_start(), ahead_bytes,
                             request.max_bytes);
    };
    MOLDAU_TRY(place, locate(rest.from, request.max_bytes));
    if (!place) {
        read_ahead(rest.from);
        return std::nullopt;
    }
    if (!place->file) {
        MOLDAU_TRY(slice, log().read(rest));
        if (slice.size_bytes == 0 || slice.first_batch_incomplete) return RemoteRecords{};
        MOLDAU_TRY(aborted, lists_aborted ? log().aborted_in(slice, rest) : std::vector<AbortedTransaction>());
        return RemoteRecords{std::move(slice), std::move(aborted)};
    }
    const Link& link = place->links.front();
    const Piece& piece = place->file->piece();
    const std::size_t begin = begin_of(piece, place->batch);
    std::size_t next = place->batch;
    bool is_transactional = false;
    for (; next < piece.batches.size() && piece.batches[next].end <= std::min(link.end, request.up_to); ++next) {
        const bool fits = piece.batches[next].end_position - begin <= request.max_bytes;
        if (!fits && (next > place->batch || !request.at_least_one)) break;
        is_transactional = is_transactional || piece.batches[next].is_transactional;
    }
    if (next == place->batch) return RemoteRecords{};
    const Offset end = piece.batches[next - 1].end;
    const std::size_t size_bytes = begin_of(piece, next) - begin;
    // The piece may be evicted while a Fetch waits for more bytes, so it must not wait.
    RemoteRecords records{{.file = place->file,
                           .position = begin,
                           .size_bytes = size_bytes,
                           .first_offset = piece.batches[place->batch].first,
                           .segment_base = link.segment->name.start,
                           .readable_bytes = size_bytes,
                           .later_segment_follows = true,
                           .check = nullptr}};
    if (lists_aborted && is_transactional) {
        MOLDAU_TRY(aborted, list_aborted(place->links, rest.from, end));
        if (!aborted) return std::nullopt;
        records.aborted = std::move(*aborted);
    }
    const bool is_consumed = next == piece.batches.size() || end >= link.end;
    downloads.on_read(*link.segment, piece.position, is_consumed);
    downloads.paces().on_response(key_, request.from, end, size_bytes, tools_.shard.now());
    read_ahead(end);
    return records;
}

// A marker may be in any later segment of either tier.
Result<std::optional<std::vector<AbortedTransaction>>> TieredLog::list_aborted(std::span<const Link> links, Offset from,
                                                                               Offset end) {
    std::vector<AbortedTransaction> found;
    const Offset local_base = log().files().first_segment_base();
    for (Offset next = from; next < local_base; links = links.subspan(1)) {
        if (links.empty() || links.front().start > next) return missing(next);
        const Link& link = links.front();
        const Offset first = std::exchange(next, std::min(link.end, local_base));
        if (!link.segment->may_have_aborts && first != from) continue;
        MOLDAU_TRY(index, tools_.downloads.index(link.segment));
        if (!index) return std::nullopt;
        const auto& aborted = index->aborted();
        auto each = std::ranges::lower_bound(aborted, first, {}, &storage::CompletedTransaction::last_offset);
        for (; each != aborted.end() && each->last_offset < next; ++each) {
            if (each->first_offset < end) found.push_back({each->producer_id, each->first_offset});
            if (each->last_stable_offset >= end) return found;
        }
        if (next == link.segment->end && index->stable_end() >= end) return found;
    }
    MOLDAU_CHECK(log().tiering.collect_aborted(from, end, found));
    return found;
}

std::optional<storage::TimestampAndOffset> TieredLog::find_copy(Offset offset) {
    if (!snapshot_.copies) return std::nullopt;
    const tiering::Chain& chain = readable_chain();
    const auto link = std::ranges::upper_bound(chain, offset, {}, &Link::end);
    if (link == chain.end() || link->segment->max_timestamp < Timestamp(0)) return std::nullopt;
    return storage::TimestampAndOffset{link->segment->max_timestamp, link->end};
}

std::optional<Timestamp> TieredLog::max_timestamp() {
    if (!snapshot_.copies) return std::nullopt;
    Timestamp newest = no_timestamp;
    for (const Link& link : readable_chain())
        if (link.start < log().local_start()) newest = std::max(newest, link.segment->max_timestamp);
    return newest;
}

Result<std::optional<TimestampAndOffset>> TieredLog::search_downloaded(Timestamp target, Offset& from) {
    follow_deletions();
    for (from = std::max(from, log().log_start()); from < log().local_start();) {
        const std::span<const Link> links = tiering::links_from(readable_chain(), from);
        if (links.empty() || links.front().start > from) return missing(from);
        if (links.front().segment->max_timestamp < target) {
            from = std::min(links.front().end, log().local_start());
            continue;
        }
        MOLDAU_TRY(index, tools_.downloads.index(links.front().segment));
        if (!index) return std::nullopt;
        from = std::max(from, std::min(index->first_candidate(target), links.front().end));
        MOLDAU_TRY(place, locate(from, search_piece_bytes));
        if (!place || !place->file) return std::nullopt;
        const Link& link = place->links.front();
        const Piece& piece = place->file->piece();
        tools_.downloads.on_read(*link.segment, piece.position, true);
        for (std::size_t i = place->batch; i < piece.batches.size() && from < link.end; from = piece.batches[i++].end) {
            const ByteView batch =
                ByteView(piece.bytes).first(piece.batches[i].end_position).subspan(begin_of(piece, i));
            if (piece.batches[i].max_timestamp < target || piece.batches[i].end > link.end) continue;
            MOLDAU_TRY(found, storage::find_in_batch(batch, from, target, tools_.decompressor));
            if (found) return found;
        }
        from = std::min(from, link.end);
    }
    return std::nullopt;
}

Task<Result<std::optional<TimestampAndOffset>>> TieredLog::find_by_timestamp(Timestamp target) {
    const runtime::TimePoint deadline = runtime::after(tools_.shard.now(), tools_.settings.search_timeout);
    Offset from(0);
    std::uint64_t truncations = log().truncations();
    while (is_active() && tools_.shard.now() < deadline) {
        if (std::exchange(truncations, log().truncations()) != log().truncations()) from = Offset(0);
        if (snapshot_.copies) {
            auto found = search_downloaded(target, from);
            if (!found) tools_.warn(fmt::format("a search by time fails: {}", found.error().message));
            if (!found || *found || from >= log().local_start()) co_return found;
        }
        co_await changed_.wait(deadline);
    }
    co_return fail(Errc::timed_out, "remote storage does not respond in time");
}

}  // namespace moldau::remote
