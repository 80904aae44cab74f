// The means by which neither a clock nor a tenant stops the backups.

#include <gtest/gtest.h>

#include <moldau/backup/guarded_clock.h>
#include <moldau/backup/size_limit.h>

namespace moldau::backup {
namespace {

constexpr std::int64_t reading_gap_ms = 60'000;
constexpr std::int64_t whole_day_ms = reading_gap_ms * 24 * 60;

class GuardedClockTest : public testing::Test {
 protected:
    /// Reads it once a minute, and returns how far the earliest and the latest time are ahead in the end.
    std::pair<std::int64_t, std::int64_t> pass(int minutes, std::int64_t lead_ms) {
        for (; minutes > 0; --minutes) {
            now_ms_ += reading_gap_ms;
            last_ = clock_.read(Timestamp(now_ms_ + lead_ms), runtime::TimePoint(std::chrono::milliseconds(now_ms_)),
                                whole_day_ms);
        }
        return {last_.earliest.value() - now_ms_, last_.latest.value() - now_ms_};
    }
    bool is_trusted() const { return last_.is_trusted; }

 private:
    GuardedClock clock_;
    GuardedClock::Reading last_{};
    std::int64_t now_ms_ = 10 * whole_day_ms;
};

TEST_F(GuardedClockTest, JumpCountsOnlyAfterAnHour) {
    using Leads = std::pair<std::int64_t, std::int64_t>;
    EXPECT_EQ(pass(11, 0), Leads(0, 0));
    EXPECT_EQ(pass(59, whole_day_ms), Leads(0, whole_day_ms));
    EXPECT_EQ(pass(59, -whole_day_ms), Leads(-whole_day_ms, 0));
    EXPECT_EQ(pass(1, 0), Leads(0, 0));
    EXPECT_EQ(pass(61, whole_day_ms), Leads(whole_day_ms, whole_day_ms));
    EXPECT_TRUE(is_trusted());
}

TEST_F(GuardedClockTest, CorrectionAfterTheStartCountsAtOnceAndRenewsTheTrial) {
    pass(9, whole_day_ms);
    EXPECT_EQ(pass(9, 0).second, 0);
    EXPECT_FALSE(is_trusted());
    pass(2, 0);
    EXPECT_TRUE(is_trusted());
}

TEST(SizeLimit, LargestEntriesGoAndTheBackupStaysComplete) {
    Backup backup{.schemas = {{"large", std::string(30'000, 's')}, {"small", "s"}}};
    for (const std::string& id : {std::string("small"), std::string(10'000, '\1'), std::string(20'000, 'g')})
        backup.groups[id].offsets["t"][0] = Offset(1);
    const std::size_t size_bytes = write_backup(backup).size();
    leave_out_largest(backup, 70'000);
    EXPECT_LE(write_backup(backup).size(), size_bytes - 70'000);
    EXPECT_EQ(backup.left_out_count, 2);
    EXPECT_EQ(backup.groups.size(), 2U);
    EXPECT_EQ(backup.schemas.at(0).key, "small");
    EXPECT_TRUE(backup.is_complete());
    EXPECT_TRUE(backup.describe_left_out().contains("the schema \"large\""));
}

}  // namespace
}  // namespace moldau::backup
