// The part of a log in flushes by way of the journal.

#include <algorithm>
#include <utility>

#include <moldau/base/assert.h>
#include <moldau/storage/log.h>

#include "../segment.h"

namespace moldau::storage {

std::uint64_t Log::unflushed_bytes() const {
    const Segment& segment = *segments_.back();
    return segment.size_bytes() - std::min(segment.flushed_bytes, segment.size_bytes());
}

// Changed leader epochs need no flush of their own: recovery finds them in the batches after the recovery point.
bool Log::can_journal(std::size_t max_bytes) const {
    if (flush_in_flight_ || has_journal_gap_) return false;
    if (journal_flushes_ > 0 && submitted_bytes_ >= segments_.back()->size_bytes()) return false;
    const std::uint64_t size = unflushed_bytes();
    return journal_token_ != JournalToken::none && !failure_ && !directory_dirty_ && !truncation_unsynced_ &&
           size > 0 && size <= max_bytes && segments_.back()->size_bytes() <= UINT32_MAX;
}

void Log::keep_journal_copy(std::span<const ByteView> batches, std::uint64_t bytes) {
    // Every log may hold so much while nobody waits for its records.
    constexpr std::size_t max_copy_bytes = 4096;
    if (journal_token_ == JournalToken::none || journal_copy_.size() + bytes > max_copy_bytes) {
        journal_copy_ = Bytes();
        return;
    }
    for (const ByteView batch : batches) journal_copy_.insert(journal_copy_.end(), batch.begin(), batch.end());
}

bool Log::would_read_back(std::span<const ByteView> appended) const {
    const Segment& segment = *segments_.back();
    std::uint64_t end = journal_flushes_ > 0 ? submitted_bytes_ : segment.flushed_bytes;
    for (const ByteView batch : appended) end += batch.size();
    return journal_copy_.empty() && !appended.empty() && end == segment.size_bytes();
}

std::optional<JournalFlush> Log::begin_journal_flush(Bytes& entries, std::span<const ByteView> appended) {
    MOLDAU_ASSERT(can_journal(SIZE_MAX) && active().dirty);
    MOLDAU_ASSERT(appended.empty() || would_read_back(appended));
    const std::uint64_t position = journal_flushes_ > 0 ? submitted_bytes_ : active().flushed_bytes;
    const std::size_t size = active().size_bytes() - position;
    const std::size_t start = entries.size();
    entries.resize(start + JournalEntry::header_bytes);
    if (const Bytes kept = std::exchange(journal_copy_, {}); kept.size() == size) {
        entries.insert(entries.end(), kept.begin(), kept.end());
    } else if (!appended.empty()) {
        for (const ByteView batch : appended) entries.insert(entries.end(), batch.begin(), batch.end());
    } else {
        entries.resize(entries.size() + size);
        const auto file = active().file();
        if (!file || (*file)->read_at(MutableBytes(entries).last(size), position).value_or(0) != size) {
            entries.resize(start);
            return std::nullopt;
        }
    }
    const ByteView copy = ByteView(entries).last(size);
    JournalEntry{journal_token_, active().base(), static_cast<std::uint32_t>(position), copy}.encode_header(
        &entries[start]);
    has_journal_entries_ = true;
    ++journal_flushes_;
    submitted_bytes_ = active().size_bytes();
    return JournalFlush{
        .covers_to = log_end_, .truncations = truncations_, .end = {active().base(), active().size_bytes()}};
}

void Log::finish_journal_flush(const JournalFlush& flush, const Result<>& outcome) {
    MOLDAU_ASSERT(journal_flushes_ > 0);
    const bool is_durable = outcome && !has_journal_gap_;
    --journal_flushes_;
    has_journal_gap_ = !is_durable && journal_flushes_ > 0;
    if (failure_) return;
    if (!outcome && !is_shortage(outcome.error())) static_cast<void>(broken(outcome.error()));
    if (is_durable && flush.truncations == truncations_) advance_durable_end(flush.covers_to, flush.end);
}

void Log::advance_durable_end(Offset offset, SegmentPosition end) {
    durable_end_ = std::max(durable_end_, offset);
    if (active().base() == end.segment_base) active().flushed_bytes = end.position;
}

// Entries must stop counting before their bytes can change. Truncation changes them, and so does compaction, which
// stays below the recovery point of a checkpoint.
std::optional<FlushJob::MarkerChange> Log::plan_marker_change(FlushKind kind, JournalToken next) const {
    const bool expires = has_journal_entries_ && (kind == FlushKind::checkpoint || truncation_unsynced_);
    const bool is_first = journal_token_ == JournalToken::none && next != JournalToken::none;
    if (!expires && !is_first) return std::nullopt;
    return FlushJob::MarkerChange{journal_token_, next};
}

// No sync is needed: a marker that reappears has no entries.
Result<> Log::remove_unused_marker() {
    MOLDAU_ASSERT(!has_journal_entries_);
    if (journal_token_ == JournalToken::none) return {};
    Result<> removed = disk_.remove(path_of(journal_marker_name(std::exchange(journal_token_, JournalToken::none))));
    if (!removed && removed.error().code != Errc::not_found) return removed;
    return {};
}

}  // namespace moldau::storage
