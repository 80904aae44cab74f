#include <gtest/gtest.h>

#include <moldau/runtime/backoff.h>

namespace moldau::runtime {
namespace {

using namespace std::chrono_literals;

TEST(Backoff, DoublesUpToTheLongestPauseUntilItIsReset) {
    Backoff backoff(10ms, 50ms);
    for (const Duration expected : {10ms, 20ms, 40ms, 50ms, 50ms}) EXPECT_EQ(backoff.next(), expected);
    backoff.reset();
    EXPECT_EQ(backoff.next(), 10ms);
}

TEST(Backoff, DoublesFromALimitThatShortenedAPause) {
    Backoff backoff(100ms, 1s);
    for (const Duration expected : {100ms, 150ms, 150ms}) EXPECT_EQ(backoff.next(150ms), expected);
    EXPECT_EQ(backoff.next(), 300ms);
}

TEST(Backoff, DoesNotOverflowWithoutALimit) {
    Backoff backoff(1s);
    for (int i = 0; i < 100; ++i) ASSERT_GE(backoff.next(), 1s);
    EXPECT_EQ(backoff.next(), Duration::max());
}

}  // namespace
}  // namespace moldau::runtime
