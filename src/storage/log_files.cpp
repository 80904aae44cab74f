#include <algorithm>

#include <moldau/base/assert.h>
#include <moldau/base/log.h>
#include <moldau/storage/log_files.h>
#include <moldau/storage/log_names.h>

#include "segment.h"

namespace moldau::storage {

LogFiles::LogFiles(runtime::Disk& device, std::string path) : disk(device), directory(std::move(path)) {}

LogFiles::~LogFiles() = default;

Offset LogFiles::end_of(std::size_t segment, Offset log_end) const {
    return segment + 1 == segments.size() ? log_end : segments[segment + 1]->base();
}

std::uint64_t LogFiles::size_bytes() const {
    std::uint64_t sum = 0;
    for (const auto& segment : segments) sum += segment->size_bytes();
    return sum;
}

std::uint64_t LogFiles::active_segment_bytes() const {
    return segments.back()->size_bytes();
}

Offset LogFiles::active_segment_base() const {
    return segments.back()->base();
}

Offset LogFiles::segment_base(Offset offset) const {
    return segments[index_of(offset)]->base();
}

std::uint64_t LogFiles::bytes_from(Offset offset) const {
    std::uint64_t sum = 0;
    for (auto each = segments.rbegin(); each != segments.rend() && (*each)->base() >= offset; ++each)
        sum += (*each)->size_bytes();
    return sum;
}

std::uint64_t LogFiles::unflushed_bytes() const {
    const Segment& segment = *segments.back();
    return segment.size_bytes() - std::min(segment.flushed_bytes, segment.size_bytes());
}

std::size_t LogFiles::index_of(Offset offset) const {
    const auto after = std::ranges::upper_bound(segments, offset, {}, [](const auto& each) { return each->base(); });
    return after == segments.begin() ? 0 : static_cast<std::size_t>(after - segments.begin()) - 1;
}

Result<std::optional<LocatedBatch>> LogFiles::locate(Offset offset) const {
    for (const RecentBatch& each : recent) {
        if (each.size_bytes == 0 || offset < each.base || offset > each.last) continue;
        return LocatedBatch{segments.size() - 1, {each.position, each.size_bytes, each.base, each.last}, true};
    }
    for (std::size_t i = index_of(offset); i < segments.size(); ++i) {
        MOLDAU_TRY(found, segments[i]->find(offset, scratch));
        if (found) return LocatedBatch{i, *found};
    }
    return std::nullopt;
}

Result<> LogFiles::replay_segment(Segment& segment, Offset from, ProducerState& producers, LeaderEpoch foreign_end) {
    MOLDAU_TRY(first, segment.find(from, scratch));
    if (!first) return {};
    MOLDAU_TRY(file, segment.file());
    BatchScanner scanner(*file, first->position, segment.size_bytes(), BatchScanner::Depth::headers, scratch);
    Bytes whole;
    while (scanner.next()) {
        protocol::BatchView batch = scanner.batch();
        if (batch.is_control() && batch.has_producer_id()) {
            whole.resize(scanner.size_bytes());
            MOLDAU_TRY(read, file->read_at(whole, scanner.position()));
            if (read != whole.size()) return fail(Errc::corrupt, segment.path(suffix::log) + " became shorter");
            batch = protocol::BatchView(whole);
        }
        const auto completed = producers.apply(batch, batch.max_timestamp(), foreign_end);
        if (!completed || !completed->aborted) continue;
        MOLDAU_TRY(is_missing, segment.transaction_index().ends_before(completed->last_offset));
        if (!is_missing) continue;
        MOLDAU_CHECK(segment.transaction_index().append(*completed));
        segment.transactions_dirty = directory_dirty = true;
    }
    if (scanner.status()) return {};
    return segment.damage_at(scanner.next_position(), scanner.status().error());
}

std::unexpected<Error> LogFiles::broken(Error error) {
    log::error("{}: the device failed, nothing is appended any more: {}", directory, error.message);
    failure = error;
    return std::unexpected(std::move(error));
}

std::unexpected<Error> LogFiles::not_done(Error error) {
    if (error.code == Errc::io) return broken(std::move(error));
    return std::unexpected(std::move(error));
}

void LogFiles::check_invariants(Offset log_end) const {
    MOLDAU_ASSERT(!segments.empty());
    MOLDAU_ASSERT(std::ranges::adjacent_find(segments, std::greater_equal(), &Segment::base) == segments.end());
    const Segment& last = active();
    MOLDAU_ASSERT(last.size_bytes() == 0 ? last.base() <= log_end : last.base() < log_end);
    MOLDAU_ASSERT(last.flushed_bytes <= last.written_bytes());
    MOLDAU_ASSERT(last.dirty || last.written_bytes() == last.size_bytes());
    for (const auto& each : segments) MOLDAU_ASSERT(each.get() == &last || each->written_bytes() == each->size_bytes());
    for (const RecentBatch& batch : recent) {
        if (batch.base == no_offset) continue;
        MOLDAU_ASSERT(last.base() <= batch.base && batch.last < log_end);
        MOLDAU_ASSERT(batch.position + batch.size_bytes <= last.size_bytes());
    }
}

}  // namespace moldau::storage
