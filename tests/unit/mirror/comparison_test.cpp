#include "core/comparison.h"

#include <random>

#include <gtest/gtest.h>

#include "core/progress.h"

namespace moldau::mirror {
namespace {

using namespace std::chrono_literals;
using Kind = Continuation::Kind;
/// The leader epoch of the record at each offset.
using Epochs = std::vector<std::int32_t>;

storage::LeaderEpochCache cache_of(const Epochs& records) {
    storage::LeaderEpochCache cache;
    for (std::size_t offset = 0; offset < records.size(); ++offset)
        if (offset == 0 || records[offset] != records[offset - 1])
            cache.assign(LeaderEpoch(records[offset]), Offset(static_cast<std::int64_t>(offset)));
    return cache;
}

Offset common_end_of(const Epochs& own, const Epochs& source, LeaderEpoch source_epoch) {
    storage::LeaderEpochCache theirs = cache_of(source);
    theirs.assign(source_epoch, Offset(std::ssize(source)));
    CommonEndSearch search(cache_of(own), {Offset(0), Offset(std::ssize(own))}, source_epoch);
    while (const auto question = search.question())
        search.on_answer(theirs.end_offset_for(*question, Offset(std::ssize(source))));
    return search.common_end();
}

TEST(CommonEndSearch, FindsEndOfSharedRecordsInRandomHistories) {
    for (unsigned seed = 0; seed < 2000; ++seed) {
        std::mt19937 random(seed);
        std::array<Epochs, 2> logs;
        std::int32_t epoch = 0;
        for (auto count = random() % 8; count > 0; --count) {
            epoch += static_cast<std::int32_t>(random() % 2);
            for (Epochs& log : logs) log.push_back(epoch);
        }
        const Offset shared(std::ssize(logs[0]));
        // Only one side goes on in an epoch.
        for (auto turns = random() % 6; turns > 0; --turns, ++epoch) {
            Epochs& log = logs.at(random() % 2);
            log.insert(log.end(), random() % 3, epoch);
        }
        ASSERT_EQ(common_end_of(logs[0], logs[1], LeaderEpoch(epoch + 1)), shared) << "seed " << seed;
    }
}

TEST(CommonEndSearch, RecordsAboveSourcesEpochAreNotShared) {
    EXPECT_EQ(common_end_of({0, 0, 10'000}, {0, 0, 0, 1}, LeaderEpoch(2)), Offset(2));
}

TEST(Continuation, RestartsBehindDeletedRecordsUnlessCopyMayBeTheOnlyOne) {
    const LogRange own{Offset(2), Offset(10)};
    EXPECT_EQ(continue_copy(own, {Offset(10), Offset(30)}, own.end, true), (Continuation{Kind::copy, Offset(10)}));
    const LogRange later{Offset(20), Offset(30)};
    EXPECT_EQ(continue_copy(own, later, own.end, false), (Continuation{Kind::restart, Offset(20)}));
    EXPECT_EQ(continue_copy(own, later, own.end, true), (Continuation{Kind::diverged, Offset(2)}));
}

TEST(Continuation, ShorterSourceIsDivergence) {
    const LogRange own{Offset(0), Offset(10)};
    EXPECT_EQ(continue_copy(own, {Offset(0), Offset(7)}, own.end, false), (Continuation{Kind::diverged, Offset(7)}));
}

TEST(MirrorLag, GrowsUntilEndOfResponseIsCommitted) {
    const runtime::TimePoint start;
    Lag lag(start);
    lag.on_response(Offset(10), start + 1s);
    lag.on_response(Offset(20), start + 2s);
    lag.on_committed(Offset(9));
    EXPECT_EQ(lag.at(start + 5s), 5s);
    lag.on_committed(Offset(10));
    EXPECT_EQ(lag.at(start + 5s), 4s);
    EXPECT_EQ(lag.source_end(), Offset(20));
}

}  // namespace
}  // namespace moldau::mirror
