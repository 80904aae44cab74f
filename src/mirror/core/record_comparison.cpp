#include "record_comparison.h"

#include <algorithm>

#include <fmt/format.h>

#include <moldau/base/assert.h>
#include <moldau/base/plural.h>

namespace moldau::mirror {
namespace {

std::string one_sided_text(RecordComparison::Side side, Offset offset) {
    return fmt::format("the record at offset {} is only {}", offset,
                       side == RecordComparison::Side::own ? "here" : "at the source");
}

}  // namespace

RecordComparison::RecordComparison(Offset start, bool is_compacted, std::size_t max_open_keys)
    : start_(start),
      is_compacted_(is_compacted),
      max_open_keys_(max_open_keys),
      readers_{{{.next = start}, {.next = start}}} {}

bool RecordComparison::is_at_end() const {
    return first_end_ && position() >= (open_keys_.empty() ? *first_end_ : std::max(*first_end_, end_));
}

std::optional<RecordComparison::Side> RecordComparison::wanted() const {
    if (difference_ || is_at_end()) return std::nullopt;
    return next(Side::own) < next(Side::source) ? Side::own : Side::source;
}

void RecordComparison::add(Side side, RecordPage page) {
    MOLDAU_ASSERT(wanted() == side && page.next >= next(side));
    Reader& reader = of(side);
    reader.records.insert(reader.records.end(), page.records.begin(), page.records.end());
    reader.next = page.next;
    page.records = {};
    reader.last = std::move(page);
    if (side == Side::source && !first_end_) first_end_ = reader.last.stable_end;
    compare_buffered();
    if (side == Side::own && !difference_) check_transactions();
    if (difference_ || !is_at_end()) return;
    if (open_keys_.empty()) {
        if (!doubtful_keys_.empty() && !is_second_pass_) begin_second_pass();
        return;
    }
    const OpenKey& first =
        std::ranges::min_element(open_keys_, {}, [](const auto& each) { return each.second.offset; })->second;
    difference_ = {RecordDifference::Kind::deletions,
                   fmt::format("{}; {}", counted(open_keys_.size(), "key differs", "keys differ"),
                               one_sided_text(first.side, first.offset))};
}

void RecordComparison::begin_second_pass() {
    is_second_pass_ = true;
    has_omitted_common_keys_ = false;
    common_keys_.clear();
    first_end_ = position();
    readers_ = {{{.next = start_}, {.next = start_}}};
}

void RecordComparison::skip_to(Offset start) {
    start_ = std::max(start_, start);
    for (Reader& reader : readers_) {
        std::erase_if(reader.records, [start](const RecordDigest& record) { return record.offset < start; });
        reader.next = std::max(reader.next, start);
    }
    open_keys_.clear();
    common_keys_.clear();
}

void RecordComparison::compare_buffered() {
    std::deque<RecordDigest>& own = of(Side::own).records;
    std::deque<RecordDigest>& theirs = of(Side::source).records;
    const Offset end = position();
    const auto front = [end](const auto& records) { return records.empty() ? end : records.front().offset; };
    while (!difference_ && std::min(front(own), front(theirs)) < end) {
        if (front(own) != front(theirs)) {
            const Side side = front(own) < front(theirs) ? Side::own : Side::source;
            take_single(side, of(side).records.front());
            of(side).records.pop_front();
            continue;
        }
        const RecordDigest& record = own.front();
        if (record.key != theirs.front().key || record.content != theirs.front().content)
            difference_ = {RecordDifference::Kind::records,
                           fmt::format("the records at offset {} differ", record.offset)};
        if (record.key) take_common(*record.key, record.is_tombstone);
        own.pop_front();
        theirs.pop_front();
    }
}

void RecordComparison::take_common(std::uint64_t key, bool is_tombstone) {
    open_keys_.erase(key);
    if (is_tombstone) {
        common_keys_.erase(key);
        return;
    }
    if (!is_compacted_ || (is_second_pass_ && !doubtful_keys_.contains(key))) return;
    if (common_keys_.size() < max_open_keys_)
        common_keys_.insert(key);
    else if (!common_keys_.contains(key))
        has_omitted_common_keys_ = true;
}

void RecordComparison::take_single(Side side, const RecordDigest& record) {
    if (!is_compacted_ && (side == Side::source || !record.key)) {
        difference_ = {side == Side::source ? RecordDifference::Kind::gaps : RecordDifference::Kind::records,
                       one_sided_text(side, record.offset)};
        return;
    }
    if (!record.key) return;  // compaction removes such records
    bool other_has_value = common_keys_.erase(*record.key) > 0;
    if (const auto open = open_keys_.find(*record.key); open != open_keys_.end())
        other_has_value = open->second.side == side ? open->second.other_has_value : open->second.has_value;
    if (record.is_tombstone && !other_has_value) {
        open_keys_.erase(*record.key);
        if (has_omitted_common_keys_) doubtful_keys_.insert(*record.key);
    } else {
        open_keys_.insert_or_assign(*record.key, OpenKey{record.offset, side, !record.is_tombstone, other_has_value});
        // Compaction stays below the stable end.
        end_ = std::max(end_, of(side == Side::own ? Side::source : Side::own).last.stable_end);
    }
    if (std::max(open_keys_.size(), doubtful_keys_.size()) > max_open_keys_)
        difference_ = {RecordDifference::Kind::unknown,
                       fmt::format("one side has compacted more than {} keys that the other has not", max_open_keys_)};
}

// Every transaction that began before the source's stable end has its marker before the source's high watermark.
void RecordComparison::check_transactions() {
    const RecordPage& own = of(Side::own).last;
    const RecordPage& theirs = of(Side::source).last;
    if (own.high_watermark >= theirs.high_watermark && own.stable_end < theirs.stable_end &&
        own.stable_end >= theirs.log_start)
        difference_ = {RecordDifference::Kind::deletions,
                       fmt::format("the transaction at offset {} has ended only at the source", own.stable_end)};
}

}  // namespace moldau::mirror
