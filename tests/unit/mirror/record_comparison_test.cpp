#include "core/record_comparison.h"

#include <algorithm>
#include <map>
#include <random>

#include <gtest/gtest.h>

namespace moldau::mirror {
namespace {

using Side = RecordComparison::Side;
using DifferenceKind = RecordDifference::Kind;
using Records = std::vector<RecordDigest>;

struct DigestLog {
    Records records;
    Offset end;
    std::optional<Offset> open_transaction{};

    RecordPage page(Offset from, std::int64_t offsets) const {
        const Offset stable_end = open_transaction.value_or(end);
        RecordPage page{{}, std::max(from, std::min(from + offsets, stable_end)), Offset(0), stable_end, end};
        std::ranges::copy_if(records, std::back_inserter(page.records),
                             [&](const RecordDigest& each) { return each.offset >= from && each.offset < page.next; });
        return page;
    }

    /// Removes superseded records and tombstones below `limit`.
    void compact(Offset limit) {
        std::map<std::optional<std::uint64_t>, Offset> last;
        for (const RecordDigest& each : records)
            if (each.offset < limit) last[each.key] = each.offset;
        std::erase_if(records, [&](const RecordDigest& each) {
            return each.offset < limit && (each.is_tombstone || last.at(each.key) != each.offset);
        });
    }

    /// Returns what a consumer of the whole log keeps.
    std::map<std::optional<std::uint64_t>, std::uint64_t> table() const {
        std::map<std::optional<std::uint64_t>, std::uint64_t> values;
        for (const RecordDigest& each : records) {
            values[each.key] = each.content;
            if (each.is_tombstone) values.erase(each.key);
        }
        return values;
    }
};

std::optional<DifferenceKind> compare_digests(RecordComparison comparison, const DigestLog& own,
                                              const DigestLog& source, std::int64_t own_page = 3,
                                              std::int64_t source_page = 5) {
    for (int pages = 0; pages < 10'000; ++pages) {
        const std::optional<Side> side = comparison.wanted();
        if (!side) return comparison.difference().transform([](const RecordDifference& each) { return each.kind; });
        const bool is_own = side == Side::own;
        comparison.add(*side, (is_own ? own : source).page(comparison.next(*side), is_own ? own_page : source_page));
    }
    ADD_FAILURE() << "the comparison does not end";
    return std::nullopt;
}

DigestLog random_digests(std::mt19937_64& random, std::int64_t count) {
    DigestLog log{{}, Offset(count)};
    for (std::int64_t offset = 0; offset < count; ++offset)
        log.records.push_back({Offset(offset), random() % 8, random(), random() % 4 == 0});
    return log;
}

// The copy has read the source up to a point, and the rest after the compaction of a replica. Another one may lead now.
TEST(RecordComparison, FindsDifferenceExactlyIfConsumersWouldKeepOtherValues) {
    int differences = 0;
    for (std::uint64_t seed = 0; seed < 2000; ++seed) {
        std::mt19937_64 random(seed);
        const auto any_offset = [&random] { return Offset(static_cast<std::int64_t>(random() % 41)); };
        DigestLog source = random_digests(random, 40);
        DigestLog own = source;
        const Offset read_early = any_offset();
        DigestLog former_leader = source;
        former_leader.compact(any_offset());
        source.compact(any_offset());
        if (seed % 2 == 0) former_leader = source;
        std::erase_if(own.records, [&](const RecordDigest& each) {
            return each.offset >= read_early &&
                   std::ranges::count(former_leader.records, each.offset, &RecordDigest::offset) == 0;
        });
        own.compact(any_offset());
        const auto found =
            compare_digests({Offset(0), true}, own, source, any_offset().value() + 1, any_offset().value() + 1);
        ASSERT_EQ(found, own.table() == source.table() ? std::nullopt : std::optional(DifferenceKind::deletions))
            << seed;
        const auto with_few_keys = compare_digests({Offset(0), true, 4}, own, source);
        ASSERT_TRUE(with_few_keys == found || with_few_keys == DifferenceKind::unknown) << seed;
        differences += found ? 1 : 0;
    }
    EXPECT_GT(differences, 100);
}

TEST(RecordComparison, WithoutCompactionEveryRecordOfSourceCounts) {
    const DigestLog source{{{Offset(0), 1, 10}, {Offset(1), 1, 11}}, Offset(2)};
    EXPECT_EQ(compare_digests({Offset(0), false}, source, source), std::nullopt);
    EXPECT_EQ(compare_digests({Offset(0), false}, {{{Offset(1), 1, 11}}, Offset(2)}, source), DifferenceKind::gaps);
    EXPECT_EQ(compare_digests({Offset(0), false}, source, {{{Offset(1), 1, 11}}, Offset(2)}), std::nullopt);
    EXPECT_EQ(compare_digests({Offset(0), true}, {{{Offset(1), 1, 12}}, Offset(2)}, source), DifferenceKind::records);
}

TEST(RecordComparison, TransactionThatIsOpenOnlyHereIsMissedDeletion) {
    const DigestLog source{{{Offset(0), 1, 10}, {Offset(5), 2, 11}}, Offset(6)};
    DigestLog own = source;
    own.open_transaction = Offset(1);
    EXPECT_EQ(compare_digests({Offset(0), true}, own, source), DifferenceKind::deletions);
    EXPECT_EQ(compare_digests({Offset(0), true}, own, own), std::nullopt);
}

TEST(RecordComparison, SecondPassJudgesTombstonesOfOmittedKeys) {
    const DigestLog own{{{Offset(0), 1, 10}, {Offset(1), 2, 11}}, Offset(3)};
    DigestLog source = own;
    source.records.push_back({Offset(2), 2, 0, true});
    EXPECT_EQ(compare_digests({Offset(0), true, 1}, own, source), DifferenceKind::deletions);
    source.records.back().key = 3;
    EXPECT_EQ(compare_digests({Offset(0), true, 1}, own, source), std::nullopt);
}

TEST(RecordComparison, TooManyOpenKeysLeaveResultUnknown) {
    const DigestLog own{{{Offset(0), 1, 10}, {Offset(1), 2, 11}}, Offset(2)};
    EXPECT_EQ(compare_digests({Offset(0), true, 1}, own, {{}, Offset(2)}), DifferenceKind::unknown);
}

}  // namespace
}  // namespace moldau::mirror
