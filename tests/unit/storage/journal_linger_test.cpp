#include <gtest/gtest.h>

#include <moldau/storage/journal_linger.h>

namespace moldau::storage {
namespace {

using namespace std::chrono_literals;

/// Returns the wait after the last of so many writes.
runtime::Duration wait_after(JournalLinger& linger, int writes, runtime::Duration each, bool overlap) {
    JournalLinger::Wait wait;
    for (int i = 0; i < writes; ++i) wait = linger.on_written(each, 2, overlap ? 1 : 0);
    return wait.time;
}

TEST(JournalLinger, GrowsOnlyUnderLastingLoad) {
    JournalLinger linger(1ms);
    EXPECT_EQ(wait_after(linger, 100, 300us, false), 0us);
    EXPECT_EQ(wait_after(linger, 3, 300us, true), 0us);
    EXPECT_EQ(wait_after(linger, 100, 300us, true), 700us);
    EXPECT_EQ(wait_after(linger, 4, 300us, false), 0us);
}

TEST(JournalLinger, AddsLittleToAFastDiskAndAFifthToASlowOne) {
    JournalLinger linger(1ms);
    EXPECT_EQ(wait_after(linger, 100, 40us, true), 120us);
    EXPECT_EQ(wait_after(linger, 100, 2ms, false), 400us);
    EXPECT_EQ(wait_after(linger, 100, 1s, false), 1ms);
}

TEST(JournalLinger, WaitsForTheServedProducersButNotWithALoneOne) {
    JournalLinger linger(1ms);
    EXPECT_EQ(linger.on_written(2ms, 3, 1).appends, 4U);
    EXPECT_EQ(linger.on_written(2ms, 4, 0).appends, 4U);
    EXPECT_EQ(linger.on_written(2ms, 1, 0).time, 0us);
}

TEST(JournalLinger, WaitsBecomeRareIfNobodyReturnsInTime) {
    JournalLinger linger(1ms);
    int waits = 0;
    for (int write = 0; write < 1000; ++write) waits += linger.on_written(2ms, 6, 6).time > 0us ? 1 : 0;
    EXPECT_GT(waits, 10);
    EXPECT_LT(waits, 100);
}

TEST(JournalLinger, LimitOfZeroTurnsItOff) {
    JournalLinger linger(0us);
    EXPECT_EQ(wait_after(linger, 100, 300us, true), 0us);
}

}  // namespace
}  // namespace moldau::storage
