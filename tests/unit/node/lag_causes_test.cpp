#include <string>

#include <gtest/gtest.h>

#include <moldau/node/lag_causes.h>

namespace moldau::node {
namespace {

constexpr Timestamp present(1'000'000'000);
constexpr std::int64_t stall_ms = 45'000;

/// A stable group with one member and one partition.
struct Lagging {
    std::vector<std::int64_t> gaps_s{};  ///< between its commits, the oldest first
    std::int64_t still_s = 0;
    std::int64_t waiting_s = still_s;
    std::int64_t silent_s = 0;

    /// Returns the kind of the first cause; an empty text if there is none.
    std::string cause() const {
        coordinator::GroupStatus group{.id = "g", .state = "Stable", .members = 1, .offsets = {}};
        group.changed_at = present - 3'600'000;
        group.readers.emplace_back();
        const Timestamp moved_at = present - still_s * 1000;
        group.offsets.push_back({"t", PartitionIndex(0), Offset(7), moved_at, 0, moved_at, {}, 0});
        for (const std::int64_t gap_s : gaps_s) group.offsets.front().rhythm.add(gap_s * 1000);
        PositionFinding finding;
        finding.is_known = true;
        finding.unread_offset = Offset(7);
        finding.waiting_ms = waiting_s * 1000;
        finding.silent_ms = silent_s * 1000;
        const GroupLag lag = explain_lag(group, std::span(&finding, 1), present, stall_ms);
        return lag.causes.empty() ? "" : lag.causes.front().kind.str();
    }
};

TEST(LagCauses, GroupIsJudgedByItsOwnRhythm) {
    EXPECT_EQ((Lagging{{5, 5}, 44}).cause(), "");
    EXPECT_EQ((Lagging{{5, 5}, 45}).cause(), "stuck");
    EXPECT_EQ((Lagging{{120, 120}, 299}).cause(), "");
    EXPECT_EQ((Lagging{{120, 120}, 300}).cause(), "stuck");
}

TEST(LagCauses, CommitAfterTheHangDoesNotDelayTheCauseByAWholeGap) {
    EXPECT_EQ((Lagging{{120, 120}, 200, 320}).cause(), "");
    EXPECT_EQ((Lagging{{120, 120}, 210, 330}).cause(), "stuck");
}

TEST(LagCauses, EarlyCommitDoesNotShortenTheRhythm) {
    EXPECT_EQ((Lagging{{120, 120, 1}, 119}).cause(), "");
}

TEST(LagCauses, IdleNightIsNoRhythm) {
    EXPECT_EQ((Lagging{{5, 5, 30'000}, 45}).cause(), "stuck");
    EXPECT_EQ((Lagging{{30'000, 30'000, 30'000}, 2250}).cause(), "stuck");
    EXPECT_EQ((Lagging{{5, 30'000, 5}, 45}).cause(), "stuck");
}

TEST(LagCauses, WithoutARhythmOnlyLongSilenceOrTimeIsEvidence) {
    EXPECT_EQ((Lagging{{}, 2250}).cause(), "stuck");
    EXPECT_EQ((Lagging{{}, 1000}).cause(), "unknown");
    EXPECT_EQ((Lagging{{}, 1000, 1000, 300}).cause(), "unknown");
    EXPECT_EQ((Lagging{{}, 1000, 1000, 360}).cause(), "stuck");
}

}  // namespace
}  // namespace moldau::node
