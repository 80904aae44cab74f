#include "transaction_index.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include <moldau/base/log.h>

namespace moldau::storage {
namespace {

constexpr std::size_t piece_entries = 480;  // 16 KiB

/// What can stand behind an entry whose marker is at `before`.
bool is_plausible(const std::uint8_t* entry, const CompletedTransaction& parsed, Offset before, Offset segment_end) {
    return load_big_endian<std::int16_t>(entry) == 0 && parsed.last_offset > before &&
           parsed.last_offset < segment_end && parsed.first_offset.value() >= 0 &&
           parsed.first_offset < parsed.last_offset && parsed.last_stable_offset <= parsed.last_offset + 1;
}

CompletedTransaction parse(const std::uint8_t* entry) {
    return {.producer_id = ProducerId(load_big_endian<std::int64_t>(entry + 2)),
            .first_offset = Offset(load_big_endian<std::int64_t>(entry + 10)),
            .last_offset = Offset(load_big_endian<std::int64_t>(entry + 18)),
            .last_stable_offset = Offset(load_big_endian<std::int64_t>(entry + 26)),
            .aborted = true};
}

}  // namespace

std::optional<CompletedTransaction> parse_transaction_entry(ByteView entries, Offset before, Offset segment_end) {
    if (entries.size() < transaction_entry_bytes) return std::nullopt;
    const CompletedTransaction entry = parse(entries.data());
    return is_plausible(entries.data(), entry, before, segment_end) ? std::optional(entry) : std::nullopt;
}

void TransactionIndex::encode(const CompletedTransaction& transaction, std::uint8_t* entry) {
    store_big_endian<std::int16_t>(entry, 0);
    store_big_endian(entry + 2, transaction.producer_id.value());
    store_big_endian(entry + 10, transaction.first_offset.value());
    store_big_endian(entry + 18, transaction.last_offset.value());
    store_big_endian(entry + 26, transaction.last_stable_offset.value());
}

Result<> TransactionIndex::create() {
    count_ = 0;
    unwritten_.clear();
    auto removed = disk_.remove(path_);
    if (!removed && removed.error().code == Errc::not_found) return {};
    return removed;
}

Result<> TransactionIndex::append(std::span<const CompletedTransaction> transactions) {
    Bytes entries(transactions.size() * entry_bytes);
    for (std::size_t i = 0; i < transactions.size(); ++i) encode(transactions[i], entries.data() + i * entry_bytes);
    MOLDAU_CHECK(complete());
    MOLDAU_CHECK(write(entries, count_));
    count_ += transactions.size();
    return {};
}

void TransactionIndex::note(const CompletedTransaction& transaction) {
    unwritten_.resize(unwritten_.size() + entry_bytes);
    encode(transaction, unwritten_.data() + unwritten_.size() - entry_bytes);
    ++count_;
}

Result<> TransactionIndex::complete() {
    if (unwritten_.empty()) return {};
    MOLDAU_CHECK(write(unwritten_, written_count()));
    unwritten_.clear();
    return {};
}

Result<> TransactionIndex::write(ByteView entries, std::size_t slot) {
    MOLDAU_TRY(file, disk_.open(path_, runtime::OpenMode::create));
    const ByteView parts[] = {entries};
    return file->write_at(parts, slot * entry_bytes);
}

Result<bool> TransactionIndex::ends_before(Offset marker) {
    if (count_ == 0) return true;
    std::array<std::uint8_t, entry_bytes> entry{};
    MOLDAU_CHECK(read(count_ - 1, 1, entry.data()));
    return parse(entry.data()).last_offset < marker;
}

Result<Offset> TransactionIndex::rewind(Offset end) {
    std::size_t keep = 0;
    Offset known_end = base_;
    const auto walked = walk(0, Offset(INT64_MAX), [&](const CompletedTransaction& entry) {
        if (entry.last_offset >= end) return false;
        ++keep;
        known_end = entry.last_offset + 1;
        return true;
    });
    if (!walked && walked.error().code != Errc::corrupt) return std::unexpected(walked.error());
    unwritten_.resize(keep > written_count() ? (keep - written_count()) * entry_bytes : 0);
    count_ = keep;
    if (walked) return end;
    log::warn("{}; the index is recreated from offset {} on", walked.error().message, known_end);
    return known_end;
}

Result<> TransactionIndex::trim() {
    MOLDAU_CHECK(complete());
    auto file = disk_.open(path_, runtime::OpenMode::read_write);
    if (!file && file.error().code == Errc::not_found && count_ == 0) return {};
    if (!file) return std::unexpected(std::move(file).error());
    return (*file)->truncate(count_ * entry_bytes);
}

Result<> TransactionIndex::settle() {
    MOLDAU_CHECK(trim());
    return runtime::sync_file(disk_, path_);
}

Result<bool> TransactionIndex::collect(const Range& range, std::vector<AbortedTransaction>& found) {
    MOLDAU_TRY(before, slots_before(range.begin));
    bool complete = false;
    // From two entries earlier: where a damaged one has led the search astray, it stands there out of order.
    const std::size_t from = before - std::min<std::size_t>(before, 2);
    MOLDAU_CHECK(walk(from, range.segment_end, [&](const CompletedTransaction& entry) {
        if (entry.last_offset >= range.begin && entry.first_offset < range.end)
            found.push_back({entry.producer_id, entry.first_offset});
        complete = entry.last_stable_offset >= range.end;
        return !complete;
    }));
    return complete;
}

Result<std::vector<CompletedTransaction>> TransactionIndex::read_piece(std::size_t slot, Offset segment_end) {
    std::vector<CompletedTransaction> entries;
    MOLDAU_CHECK(walk(slot, segment_end, [&](const CompletedTransaction& entry) {
        entries.push_back(entry);
        return entries.size() < piece_entries;
    }));
    return entries;
}

Result<std::size_t> TransactionIndex::slots_before(Offset offset) {
    std::array<std::uint8_t, entry_bytes> entry{};
    std::size_t low = 0;
    std::size_t high = count_;
    while (low < high) {
        const std::size_t middle = low + (high - low) / 2;
        MOLDAU_CHECK(read(middle, 1, entry.data()));
        if (parse(entry.data()).last_offset < offset) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

Result<> TransactionIndex::read(std::size_t slot, std::size_t count, std::uint8_t* into) {
    const std::size_t on_disk = std::clamp(written_count(), slot, slot + count) - slot;
    if (on_disk < count) {
        const std::size_t from = slot + on_disk - written_count();
        std::copy_n(unwritten_.data() + from * entry_bytes, (count - on_disk) * entry_bytes,
                    into + on_disk * entry_bytes);
    }
    if (on_disk == 0) return {};
    MOLDAU_TRY(file, file_.get_or_open(disk_, path_, runtime::OpenMode::read));
    const std::size_t size = on_disk * entry_bytes;
    MOLDAU_TRY(got, file->read_at({into, size}, slot * entry_bytes));
    if (got == size) return {};
    return fail(Errc::corrupt, fmt::format("{} ends at {} bytes, but it had {}, so it is damaged", path_,
                                           slot * entry_bytes + got, written_count() * entry_bytes));
}

template <class Visit>
Result<> TransactionIndex::walk(std::size_t slot, Offset segment_end, Visit visit) {
    std::array<std::uint8_t, piece_entries * entry_bytes> piece;
    Offset before = base_ - 1;
    while (slot < count_) {
        const std::size_t entries = std::min(piece_entries, count_ - slot);
        MOLDAU_CHECK(read(slot, entries, piece.data()));
        for (std::size_t i = 0; i < entries; ++i, ++slot) {
            const std::uint8_t* at = piece.data() + i * entry_bytes;
            const CompletedTransaction entry = parse(at);
            if (!is_plausible(at, entry, before, segment_end))
                return fail(Errc::corrupt, fmt::format("{} at position {}: the index is damaged; the entry is not a "
                                                       "valid aborted transaction of this segment",
                                                       path_, slot * entry_bytes));
            if (!visit(entry)) return {};
            before = entry.last_offset;
        }
    }
    return {};
}

}  // namespace moldau::storage
