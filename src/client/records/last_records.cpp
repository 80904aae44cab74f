#include <algorithm>

#include <moldau/client/last_records.h>
#include <moldau/client/single_partition.h>

namespace moldau::client {

using runtime::Task;

namespace {

/// The offsets of one window are held in memory.
constexpr std::int64_t max_window = 1 << 20;
constexpr std::int32_t window_fetch_bytes = 4 << 20;

/// Returns the offsets of the records that a consumer gets from `order.from` up to `end`.
Task<Outcome<std::vector<Offset>>> list_records(Session& session, FetchOrder order, Offset end) {
    std::vector<Offset> offsets;
    RecordsReader reader;
    while (order.from < end) {
        CLI_CO_TRY(fetched, co_await fetch_from_any_tier(session, order));
        if (fetched.partitions.empty()) break;
        const FetchedPartition& part = fetched.partitions.front();
        const Result<> read =
            reader.read(part.records, order.from, part.aborted, [&](Offset offset, Timestamp, const auto& /*record*/) {
                if (offset < end) offsets.push_back(offset);
                return offset < end;
            });
        if (!read) co_return std::unexpected(failure_of(read.error()));
        if (std::exchange(order.from, end_of_batches(part.records, order.from)) == order.from) break;
    }
    co_return offsets;
}

}  // namespace

Task<Outcome<Offset>> find_last_records(Session& session, TopicPartition partition, Offset start, Offset end,
                                        std::int64_t count, bool read_committed) {
    for (std::int64_t window = count; count > 0 && count < end - start; window = std::max(2 * window, count)) {
        window = std::min(window, max_window);
        const Offset from = std::max(start, end - window);
        const FetchOrder order{partition, from, window_fetch_bytes, read_committed, 0};
        CLI_CO_TRY(offsets, co_await list_records(session, order, end));
        if (std::ssize(offsets) >= count) co_return *(offsets.end() - count);
        count -= std::ssize(offsets);
        end = from;
    }
    co_return count > 0 ? start : end;
}

}  // namespace moldau::client
