#include <gtest/gtest.h>

#include <moldau/storage/arrival_marks.h>

namespace moldau::storage {
namespace {

TEST(ArrivalMarks, BoundTimestampsThatAreOldOrInTheFuture) {
    ArrivalMarks marks;
    constexpr std::int64_t seconds = 100'000;
    for (std::int64_t i = 0; i <= seconds; ++i) marks.note(Offset(i), Timestamp(1000 * i));
    const Timestamp now(1000 * seconds);
    EXPECT_LE(now - marks.estimate(Offset(seconds - 2), Timestamp(0), now), 45'000);
    EXPECT_GE(now - marks.estimate(Offset(seconds - 600), now + 1'800'000, now), 45'000);
    EXPECT_EQ(marks.estimate(Offset(seconds - 600), now - 600'000, now), now - 600'000);
}

TEST(ArrivalMarks, ForgetTruncatedOffsets) {
    ArrivalMarks marks;
    marks.note(Offset(5), Timestamp(1000));
    marks.note(Offset(3), Timestamp(9000));
    EXPECT_EQ(marks.estimate(Offset(5), Timestamp(0), Timestamp(10'000)), Timestamp(9000));
}

}  // namespace
}  // namespace moldau::storage
