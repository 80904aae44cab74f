#include <algorithm>
#include <utility>

#include <moldau/base/assert.h>
#include <moldau/storage/log.h>

#include "../segment.h"

namespace moldau::storage {
namespace {

/// Adds entries for the bytes of a segment from `position` on.
struct EntryWriter {
    JournalEntries& entries;
    JournalToken token;
    Segment& segment;

    void copy(std::uint64_t position, std::span<const ByteView> parts) const {
        const std::size_t start = add_header();
        for (const ByteView part : parts) entries.copied.insert(entries.copied.end(), part.begin(), part.end());
        fill_header(start, position, ByteView(entries.copied).subspan(start + JournalEntry::header_bytes));
    }

    /// Each of the last `count` gathered batches gets an entry.
    void borrow(std::uint64_t position, std::size_t count) const {
        const GatheredBatches& gathered = segment.gathered();
        for (std::size_t i = gathered.batches().size() - count; i < gathered.batches().size(); ++i) {
            const ByteView batch = gathered.batches()[i];
            fill_header(add_header(), position, batch);
            entries.borrow(batch, gathered.owners()[i]);
            position += batch.size();
        }
    }

    bool read_back(std::uint64_t position, std::size_t size) const {
        const std::size_t start = add_header();
        entries.copied.resize(entries.copied.size() + size);
        const MutableBytes records = MutableBytes(entries.copied).last(size);
        const auto file = segment.file();
        if (!file || (*file)->read_at(records, position).value_or(0) != size) {
            entries.copied.resize(start);
            return false;
        }
        fill_header(start, position, records);
        return true;
    }

    std::size_t add_header() const {
        entries.copied.resize(entries.copied.size() + JournalEntry::header_bytes);
        return entries.copied.size() - JournalEntry::header_bytes;
    }

    void fill_header(std::size_t start, std::uint64_t position, ByteView records) const {
        JournalEntry{token, segment.base(), static_cast<std::uint32_t>(position), records}.encode_header(
            &entries.copied[start]);
    }
};

}  // namespace

// Changed leader epochs need no flush of their own: recovery finds them in the batches after the recovery point.
bool LogJournal::can_flush(std::size_t max_bytes) const {
    if (files_.job_in_flight || has_gap_) return false;
    if (flushes_ > 0 && submitted_bytes_ >= files_.segments.back()->size_bytes()) return false;
    const std::uint64_t size = files_.unflushed_bytes();
    return token_ != JournalToken::none && !files_.failure && !files_.directory_dirty &&
           !log_.has_unsynced_truncation() && size > 0 && size <= max_bytes &&
           files_.segments.back()->size_bytes() <= UINT32_MAX;
}

void LogJournal::keep_copy(std::span<const ByteView> batches, std::uint64_t bytes, bool are_gathered) {
    // Every log may hold so much while nobody waits for its records.
    constexpr std::size_t max_copy_bytes = 4096;
    if (token_ == JournalToken::none || copy_.size() + bytes > max_copy_bytes || (are_gathered && copy_.empty())) {
        copy_ = Bytes();
        return;
    }
    for (const ByteView batch : batches) copy_.insert(copy_.end(), batch.begin(), batch.end());
}

bool LogJournal::would_read_back(std::span<const ByteView> appended) const {
    const Segment& segment = *files_.segments.back();
    std::uint64_t end = flushes_ > 0 ? submitted_bytes_ : segment.flushed_bytes;
    for (const ByteView batch : appended) end += batch.size();
    return copy_.empty() && !appended.empty() && end == segment.size_bytes();
}

std::optional<JournalFlush> LogJournal::begin_flush(JournalEntries& entries, std::span<const ByteView> appended) {
    MOLDAU_ASSERT(can_flush(SIZE_MAX) && files_.active().dirty);
    MOLDAU_ASSERT(appended.empty() || would_read_back(appended));
    const std::uint64_t position = flushes_ > 0 ? submitted_bytes_ : files_.active().flushed_bytes;
    const std::size_t size = files_.active().size_bytes() - position;
    const EntryWriter writer{entries, token_, files_.active()};
    if (const Bytes kept = std::exchange(copy_, {}); kept.size() == size) {
        writer.copy(position, std::array{ByteView(kept)});
    } else if (const std::size_t count = files_.active().gathered().count_last(size); count > 0) {
        writer.borrow(position, count);
    } else if (!appended.empty()) {
        writer.copy(position, appended);
    } else if (!writer.read_back(position, size)) {
        return std::nullopt;
    }
    has_entries_ = true;
    ++flushes_;
    submitted_bytes_ = files_.active().size_bytes();
    return JournalFlush{.covers_to = log_.log_end(),
                        .truncations = log_.truncations(),
                        .end = {files_.active().base(), files_.active().size_bytes()}};
}

bool LogJournal::end_flush(const Result<>& outcome) {
    MOLDAU_ASSERT(flushes_ > 0);
    const bool is_durable = outcome && !has_gap_;
    --flushes_;
    has_gap_ = !is_durable && flushes_ > 0;
    if (files_.failure) return false;
    if (!outcome && !is_shortage(outcome.error())) static_cast<void>(files_.broken(outcome.error()));
    return is_durable;
}

// Entries must stop counting before their bytes can change. Truncation changes them, and so does compaction, which
// stays below the recovery point of a checkpoint.
std::optional<FlushJob::MarkerChange> LogJournal::plan_marker_change(FlushKind kind, JournalToken next) {
    copy_ = Bytes();
    const bool expires = has_entries_ && (kind == FlushKind::checkpoint || log_.has_unsynced_truncation());
    const bool is_first = token_ == JournalToken::none && next != JournalToken::none;
    if (!expires && !is_first) return std::nullopt;
    return FlushJob::MarkerChange{token_, next};
}

// No sync is needed: a marker that reappears has no entries.
Result<> LogJournal::remove_unused_marker() {
    MOLDAU_ASSERT(!has_entries_);
    if (token_ == JournalToken::none) return {};
    Result<> removed =
        files_.disk.remove(files_.path_of(journal_marker_name(std::exchange(token_, JournalToken::none))));
    if (!removed && removed.error().code != Errc::not_found) return removed;
    return {};
}

void LogJournal::check_invariants() const {
    MOLDAU_ASSERT(!has_entries_ || (token_ != JournalToken::none && !files_.settled));
    MOLDAU_ASSERT(flushes_ == 0 ? !has_gap_ : !files_.job_in_flight);
}

}  // namespace moldau::storage
