#include <gtest/gtest.h>

#include <moldau/storage/journal_linger.h>

namespace moldau::storage {
namespace {

using namespace std::chrono_literals;

/// Returns the wait after the last of so many writes.
runtime::Duration wait_after(JournalLinger& linger, int writes, runtime::Duration each, bool overlap) {
    const runtime::TimePoint begun{};
    for (int i = 0; i < writes; ++i) {
        if (overlap) linger.on_overlap();
        linger.on_written(begun, begun + each);
    }
    return linger.end() - (begun + each);
}

TEST(JournalLinger, GrowsOnlyUnderLastingLoad) {
    JournalLinger linger(1ms);
    EXPECT_EQ(wait_after(linger, 100, 300us, false), 0us);
    EXPECT_EQ(wait_after(linger, 3, 300us, true), 0us);
    EXPECT_EQ(wait_after(linger, 100, 300us, true), 700us);
    EXPECT_TRUE(linger.is_active());
    EXPECT_EQ(wait_after(linger, 4, 300us, false), 0us);
    EXPECT_FALSE(linger.is_active());
}

TEST(JournalLinger, AddsLittleToAFastDiskAndNothingToASlowOne) {
    JournalLinger linger(1ms);
    EXPECT_EQ(wait_after(linger, 100, 40us, true), 120us);
    EXPECT_EQ(wait_after(linger, 100, 2ms, true), 0us);
}

TEST(JournalLinger, LimitOfZeroTurnsItOff) {
    JournalLinger linger(0us);
    EXPECT_EQ(wait_after(linger, 100, 300us, true), 0us);
}

}  // namespace
}  // namespace moldau::storage
