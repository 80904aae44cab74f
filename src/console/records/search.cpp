#include "records/search.h"

#include <ranges>

#include <moldau/base/number.h>
#include <moldau/client/offsets.h>
#include <moldau/client/single_partition.h>
#include <moldau/protocol/message_set.h>

namespace moldau::console {
namespace {

using client::Outcome;
using runtime::Task;

constexpr std::int64_t max_search_bytes = 256 << 20;
constexpr runtime::Duration max_search_time = std::chrono::seconds(30);

/// "0:10-25,3:0-7"
std::string cursor_text(const OffsetRanges& ranges) {
    std::string text;
    for (const auto& [index, range] : ranges)
        text += fmt::format("{}{}:{}-{}", text.empty() ? "" : ",", index, range.begin, range.end);
    return text;
}

struct Extent {
    Offset end;  ///< after the last batch
    std::size_t bytes = 0;
};

/// Measures the share of the batches that is in `range`. A fetch has whole batches, and cannot name an end.
Extent extent_of(ByteView records, OffsetRange range) {
    Extent extent{range.begin};
    protocol::StoredBatchIterator batches(records, client::RecordsReader::default_max_batch_bytes);
    for (protocol::BatchView batch; extent.end < range.end && batches.next(batch);) {
        extent.end = std::max(extent.end, batch.next_offset());
        const OffsetRange shared{std::max(range.begin, batch.base_offset()), std::min(range.end, batch.next_offset())};
        const std::int64_t offsets = std::max<std::int64_t>(batch.next_offset() - batch.base_offset(), 1);
        extent.bytes +=
            batch.size_bytes() * static_cast<std::size_t>(shared.size()) / static_cast<std::size_t>(offsets);
    }
    return extent;
}

class Search final : public Feed {
 public:
    Search(const Call& call, FeedOptions feed, SearchOptions options)
        : Feed(call, std::move(feed)), options_(std::move(options)), outage_(call.session.shard()) {}

 private:
    Task<Outcome<>> run() override {
        runtime::Shard& shard = session().shard();
        const runtime::TimePoint deadline = runtime::after(shard.now(), max_search_time);
        MOLDAU_CO_TRY(ranges, co_await find_ranges());
        for (const auto& [index, range] : ranges) offsets_ += range.size();
        Scan& scan = scan_.emplace(options_.order, options_.limit, ranges);
        while (const std::optional<Scan::Read> read = scan.next_read()) {
            if (read_bytes_ >= max_search_bytes || shard.now() >= deadline) break;
            MOLDAU_CO_CHECK(co_await perform(*read));
            lines_ += scan.take_ready();
        }
        lines_ += scan.take_all();
        cursor_ = cursor_text(scan.rest());
        co_return Outcome<>();
    }

    Task<Outcome<std::map<std::int32_t, Offset>>> offsets_at(const std::vector<std::int32_t>& indexes, Timestamp time) {
        return client::list_offsets(session(), topic_, indexes, time, read_committed_, outage_);
    }

    Task<Outcome<std::map<std::int32_t, Offset>>> find_ends(const std::vector<std::int32_t>& indexes) {
        // In this order, only an open transaction can make the second end the lower one.
        MOLDAU_CO_TRY(watermarks,
                      co_await client::list_offsets(session(), topic_, indexes, client::latest_offset, false, outage_));
        if (!read_committed_) co_return watermarks;
        MOLDAU_CO_TRY(ends, co_await offsets_at(indexes, client::latest_offset));
        for (const auto& [index, end] : ends) has_open_transaction_ |= end < watermarks[index];
        co_return ends;
    }

    Task<Outcome<OffsetRanges>> find_ranges() {
        MOLDAU_CO_TRY(indexes, co_await client::find_partition_indexes(session(), topic_, partition_));
        if (options_.cursor) std::erase_if(indexes, [this](auto index) { return !options_.cursor->contains(index); });
        offline_ = std::erase_if(indexes, [this](auto index) { return session().leader_of(topic_, index) == no_node; });
        MOLDAU_CO_TRY(starts, co_await offsets_at(indexes, client::earliest_offset));
        MOLDAU_CO_TRY(ends, co_await find_ends(indexes));
        const bool is_forward = options_.order == Order::oldest_first;
        std::map<std::int32_t, Offset> at_time;
        if (options_.time && !options_.cursor) {
            const auto time = *options_.time + (is_forward ? 0 : 1);
            MOLDAU_CO_TRY(found, co_await offsets_at(indexes, time));
            at_time = std::move(found);
        }
        OffsetRanges ranges;
        for (const std::int32_t index : indexes) {
            OffsetRange wanted{starts[index], ends[index]};
            Offset& bound = is_forward ? wanted.begin : wanted.end;
            if (options_.cursor) {
                wanted = options_.cursor->at(index);
            } else if (options_.time) {
                bound = at_time[index] == no_offset ? ends[index] : at_time[index];
            } else if (options_.offset) {
                bound = *options_.offset + (is_forward || *options_.offset >= ends[index] ? 0 : 1);
            }
            ranges[index] = {std::max(wanted.begin, starts[index]), std::min(wanted.end, ends[index])};
        }
        co_return ranges;
    }

    Task<Outcome<>> perform(Scan::Read read) {
        client::FetchOrder order{{topic_, read.partition}, read.range.begin, read.max_bytes, read_committed_};
        MOLDAU_CO_TRY(fetched, co_await client::fetch_from_any_tier(session(), std::move(order)));
        if (fetched.partitions.empty()) co_return co_await skip_deleted(read);
        const client::FetchedPartition& partition = fetched.partitions.front();
        const auto visit = [this](const ViewedRecord& record) {
            ++read_records_;
            scan_->see(record.time);
            return !viewer_.matches(record) || scan_->add(record.offset, record.time, viewer_.line_of(record));
        };
        MOLDAU_CO_CHECK(co_await viewer_.read(partition, read.range.end, visit));
        const Extent extent = extent_of(partition.records, read.range);
        count_read(extent.bytes);
        // Without a batch, compaction has removed the rest.
        scan_->end_read(extent.end > read.range.begin ? extent.end : read.range.end, extent.bytes);
        co_return Outcome<>();
    }

    Task<Outcome<>> skip_deleted(Scan::Read read) {
        const std::vector indexes{read.partition};
        MOLDAU_CO_TRY(starts, co_await offsets_at(indexes, client::earliest_offset));
        if (starts[read.partition] <= read.range.begin)
            co_return client::failed(client::FailureKind::other,
                                     fmt::format("partition {} has become shorter; search again", read.partition));
        scan_->skip_to(starts[read.partition]);
        co_return Outcome<>();
    }

    void write_progress(Json& json) const override {
        json.field("matches", scan_ ? scan_->matches() : 0).field("offline_partitions", offline_);
        json.field("has_open_transaction", has_open_transaction_);
        double left = 0;
        if (scan_)
            for (const auto& [index, range] : scan_->rest()) left += static_cast<double>(range.size());
        json.key("offsets").json(fmt::to_string(offsets_)).key("offsets_left").json(fmt::to_string(left));
        if (!cursor_.empty()) json.field("cursor", cursor_);
    }

    SearchOptions options_;
    client::Outage outage_;
    std::optional<Scan> scan_;
    double offsets_ = 0;  // of all ranges at the start; the sum may exceed 64 bits
    std::size_t offline_ = 0;
    bool has_open_transaction_ = false;
    std::string cursor_;
};

}  // namespace

std::optional<OffsetRanges> parse_cursor(std::string_view text) {
    OffsetRanges ranges;
    for (const auto part : std::views::split(text, ',')) {
        const std::string_view entry(part.begin(), part.end());
        const std::size_t colon = entry.find(':');
        const std::size_t dash = entry.find('-');
        if (dash == std::string_view::npos || colon > dash) return std::nullopt;
        const auto index = parse_number<std::int32_t>(entry.substr(0, colon));
        const auto begin = parse_number<std::int64_t>(entry.substr(colon + 1, dash - colon - 1));
        const auto end = parse_number<std::int64_t>(entry.substr(dash + 1));
        if (!index || !begin || !end) return std::nullopt;
        ranges[*index] = {Offset(*begin), Offset(*end)};
    }
    return ranges;
}

std::shared_ptr<Feed> make_search(const Call& call, FeedOptions feed, SearchOptions search) {
    return std::make_shared<Search>(call, std::move(feed), std::move(search));
}

}  // namespace moldau::console
