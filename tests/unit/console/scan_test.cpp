#include "records/scan.h"

#include <algorithm>
#include <random>
#include <sstream>
#include <vector>

#include <fmt/format.h>
#include <gtest/gtest.h>

namespace moldau::console {
namespace {

struct StoredRecord {
    Offset offset;
    Timestamp time;
    bool matches = true;
};
using Logs = std::map<std::int32_t, std::vector<StoredRecord>>;

struct Shown {
    std::int32_t partition = 0;
    std::int64_t offset = 0;
    std::int64_t time = 0;
};

/// Plays the broker and the driver. Each record has `record_bytes`.
struct Pager {
    Logs logs;
    Order order = Order::newest_first;
    std::size_t limit = 50;
    std::size_t record_bytes = 1000;
    std::size_t max_reads = 1'000'000;  ///< of a page
    std::size_t fetched_records = 0;

    OffsetRanges whole() const {
        OffsetRanges ranges;
        for (const auto& [index, log] : logs)
            ranges[index] = {Offset(0), log.empty() ? Offset(0) : log.back().offset + 3};
        return ranges;
    }

    void perform(Scan& scan, const Scan::Read& read) {
        const auto& log = logs.at(read.partition);
        auto record = std::ranges::lower_bound(log, read.range.begin, {}, &StoredRecord::offset);
        Offset reached = read.range.end;
        std::size_t bytes = 0;
        bool is_wanted = true;
        for (; record != log.end() && bytes < std::size_t(read.max_bytes); ++record) {
            reached = record->offset + 1;
            if (record->offset >= read.range.end) break;
            ++fetched_records;
            bytes += record_bytes;
            if (!is_wanted) continue;
            scan.see(record->time);
            const std::string line = fmt::format("{} {} {}\n", read.partition, record->offset, record->time);
            is_wanted = !record->matches || scan.add(record->offset, record->time, line);
        }
        scan.end_read(reached, bytes);
    }

    std::vector<Shown> page(OffsetRanges& ranges) {
        Scan scan(order, limit, ranges);
        std::stringstream lines;
        for (std::size_t reads = 0; reads < max_reads && scan.next_read(); ++reads) {
            perform(scan, *scan.next_read());
            lines << scan.take_ready();
        }
        lines << scan.take_all();
        ranges = scan.rest();
        std::vector<Shown> shown;
        for (Shown each; lines >> each.partition >> each.offset >> each.time;) shown.push_back(each);
        return shown;
    }

    std::vector<Shown> all_pages() {
        std::vector<Shown> all;
        OffsetRanges ranges = whole();
        for (int pages = 0; !ranges.empty() && pages < 100'000; ++pages) {
            const std::vector<Shown> shown = page(ranges);
            EXPECT_LE(shown.size(), limit);
            all.insert(all.end(), shown.begin(), shown.end());
        }
        return all;
    }
};

Pager random_pager(std::mt19937_64& random, bool has_ordered_times) {
    Pager pager{.logs = {}, .order = Order(random() % 2), .limit = 1 + random() % 40};
    pager.record_bytes = std::size_t{1} << (random() % 21);
    const std::uint64_t match_rarity = 1 + random() % 3 * (random() % 30);
    for (std::int32_t index = 0, count = std::int32_t(1 + random() % 6); index < count; ++index) {
        auto& log = pager.logs[index];
        std::int64_t offset = 0;
        std::int64_t time = 0;
        for (std::uint64_t left = random() % 300; left > 0; --left) {
            offset += 1 + std::int64_t(random() % 20 == 0 ? random() % 100'000 : 0);
            time = (has_ordered_times ? time : -1) + std::int64_t(random() % (has_ordered_times ? 4 : 1000));
            log.push_back({Offset(offset), Timestamp(time), random() % match_rarity == 0});
        }
    }
    return pager;
}

void expect_each_match_once(const Pager& pager, const std::vector<Shown>& shown) {
    for (const auto& [index, log] : pager.logs) {
        std::vector<std::int64_t> expected;
        std::vector<std::int64_t> actual;
        for (const StoredRecord& record : log)
            if (record.matches) expected.push_back(record.offset.value());
        if (pager.order == Order::newest_first) std::ranges::reverse(expected);
        for (const Shown& each : shown)
            if (each.partition == index) actual.push_back(each.offset);
        EXPECT_EQ(actual, expected) << "partition " << index;
    }
}

TEST(Scan, PagesAreInTheOrderOfTime) {
    for (std::uint64_t seed = 0; seed < 150 && !HasFailure(); ++seed) {
        SCOPED_TRACE(seed);
        std::mt19937_64 random(seed);
        Pager pager = random_pager(random, true);
        std::vector<Shown> shown = pager.all_pages();
        expect_each_match_once(pager, shown);
        if (pager.order == Order::newest_first) std::ranges::reverse(shown);
        EXPECT_TRUE(std::ranges::is_sorted(shown, {}, &Shown::time));
    }
}

TEST(Scan, UnorderedTimesAndEarlyEndsShowEachMatchOnce) {
    for (std::uint64_t seed = 0; seed < 150 && !HasFailure(); ++seed) {
        SCOPED_TRACE(seed);
        std::mt19937_64 random(seed);
        Pager pager = random_pager(random, false);
        pager.max_reads = 20 + random() % 20;
        expect_each_match_once(pager, pager.all_pages());
    }
}

TEST(Scan, NewestPageReadsOnlyTheEndsOfLogs) {
    Pager pager;
    for (std::int32_t index = 0; index < 4; ++index)
        for (std::int64_t offset = 0; offset < 10'000; ++offset)
            pager.logs[index].push_back({Offset(offset), Timestamp(offset)});
    OffsetRanges ranges = pager.whole();
    EXPECT_EQ(pager.page(ranges).size(), 50U);
    EXPECT_LT(pager.fetched_records, 700U);
}

TEST(Scan, WindowThatGrewOverAGapShrinksAgain) {
    Pager pager;
    for (std::int64_t offset = 0; offset < 200'000; ++offset)
        pager.logs[0].push_back({Offset(offset), Timestamp(offset)});
    pager.logs[0].push_back({Offset(50'000'000), Timestamp(300'000)});
    OffsetRanges ranges = pager.whole();
    EXPECT_EQ(pager.page(ranges).back().offset, 200'000 - 49);
    EXPECT_LT(pager.fetched_records, 100'000U);
}

TEST(Scan, DeletedRecordsAreSkipped) {
    Scan scan(Order::oldest_first, 10, {{0, {Offset(0), Offset(100)}}});
    ASSERT_TRUE(scan.next_read());
    scan.skip_to(Offset(40));
    EXPECT_EQ(scan.next_read()->range.begin, Offset(40));
    scan.skip_to(Offset(200));
    EXPECT_FALSE(scan.next_read());
}

}  // namespace
}  // namespace moldau::console
