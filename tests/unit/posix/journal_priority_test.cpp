#include "journal_priority.h"

#include <gtest/gtest.h>

namespace moldau::posix {
namespace {

using namespace std::chrono_literals;

TEST(JournalPriority, LargeReadWaitsAfterASlowWriteButNotForEver) {
    constexpr std::size_t large = 64 << 10;
    const JournalPriority::Clock::time_point start(1h);
    JournalPriority priority;
    EXPECT_FALSE(priority.delays_read(large, start, start));
    priority.on_write(2 << 20, start - 10ms, start);
    EXPECT_FALSE(priority.delays_read(large, start, start));
    priority.on_write(4096, start - 10ms, start);
    EXPECT_TRUE(priority.delays_read(large, start + 5ms, start + 6ms));
    EXPECT_FALSE(priority.delays_read(4096, start + 5ms, start + 5ms));
    EXPECT_FALSE(priority.delays_read(large, start + 5ms, start + 10ms));
    EXPECT_FALSE(priority.delays_read(large, start + 1s, start + 1s));
}

}  // namespace
}  // namespace moldau::posix
