#include <random>

#include <gtest/gtest.h>

#include <moldau/backup/extents.h>

namespace moldau::backup {
namespace {

constexpr std::int64_t minute_ms = 60'000;

/// Rounds over logs whose records have one byte each.
class Rounds {
 public:
    struct Log {
        std::int64_t start = 0;
        std::int64_t end = 0;
    };

    explicit Rounds(std::size_t partitions) : logs(partitions) {}

    /// `rewrite_bytes`: the most that one partition may rewrite.
    void run(std::int64_t rewrite_bytes = INT32_MAX) {
        now_ = now_ + minute_ms;
        for (std::size_t i = 0; i < logs.size(); ++i) follow_log(partition(i), survey(i));
        const std::map<PackName, double> overheads = find_overheads(backup_);
        for (std::size_t i = 0; i < logs.size(); ++i) {
            const Offset end(logs[i].end);
            if (const auto from = choose_rewrite(partition(i), survey(i), overheads, now_))
                write(i, *from, std::min(end, *from + rewrite_bytes));
            if (partition(i).end() < end) write(i, partition(i).end(), end);
            expect_whole(i);
        }
    }

    PartitionBackup& partition(std::size_t index) {
        return backup_.topics["t"].partitions[static_cast<std::int32_t>(index)];
    }

    std::uint64_t stored_bytes() const {
        std::uint64_t bytes = 0;
        for (const auto& [pack, overhead] : find_overheads(backup_)) bytes += backup_.packs.at(pack);
        return bytes;
    }

    std::vector<Log> logs;
    std::uint64_t written_bytes = 0;

 private:
    LogSurvey survey(std::size_t index) const {
        const auto [start, end] = logs[index];
        return {Offset(start), Offset(start), no_leader_epoch, Offset(end), static_cast<std::uint64_t>(end - start)};
    }

    void write(std::size_t index, Offset start, Offset end) {
        const Extent extent{
            .start = start, .end = end, .pack = {now_}, .size_bytes = static_cast<std::uint64_t>(end - start)};
        ASSERT_TRUE(may_follow(partition(index), extent, false, now_));
        splice(partition(index), extent);
        backup_.packs[extent.pack] += extent.size_bytes;
        written_bytes += extent.size_bytes;
    }

    void expect_whole(std::size_t index) {
        Offset next(logs[index].start);
        for (const Extent& each : partition(index).extents) {
            EXPECT_TRUE(next == Offset(logs[index].start) ? each.start <= next : each.start == next);
            next = each.end;
        }
        EXPECT_EQ(next, Offset(logs[index].end));
    }

    Backup backup_;
    Timestamp now_{1'000'000'000'000};
};

TEST(Extents, WeekOfASlowPartitionHasFewExtentsAndIsWrittenFewTimes) {
    Rounds rounds(1);
    for (int minute = 0; minute < 7 * 1440; ++minute) {
        rounds.logs[0].end += 100;
        rounds.run();
        ASSERT_LE(rounds.partition(0).extents.size(), 24U);
    }
    EXPECT_LE(rounds.written_bytes, 9U * static_cast<std::uint64_t>(rounds.logs[0].end));
}

TEST(Extents, RandomLogsStayWholeAndWithinThreeTimesTheirSize) {
    for (unsigned seed = 0; seed < 50; ++seed) {
        std::mt19937 random(seed);
        const auto below = [&random](std::int64_t bound) { return static_cast<std::int64_t>(random()) % bound; };
        const bool is_limited = seed % 2 == 0;
        Rounds rounds(5);
        for (int round = 0; round < 300; ++round) {
            for (Rounds::Log& log : rounds.logs) {
                if (below(3) > 0) log.end += below(1 + (1 << below(14)));
                if (below(20) == 0) log.start += below(log.end - log.start + 1);
            }
            rounds.run(is_limited ? 1 + below(5000) : INT32_MAX);
            if (is_limited || round % 10 != 0) continue;
            // A rewrite leaves the packs of its neighbours sparser, and they follow in the next rounds.
            for (int idle = 0; idle < 5; ++idle) rounds.run();
            std::int64_t log_bytes = 0;
            for (const Rounds::Log& log : rounds.logs) log_bytes += log.end - log.start;
            ASSERT_LE(rounds.stored_bytes(), 3 * static_cast<std::uint64_t>(log_bytes)) << "seed " << seed;
        }
    }
}

TEST(Extents, IdlePartitionIsWrittenAgainAfterTwoWeeks) {
    Rounds rounds(1);
    rounds.logs[0].end = 100;
    for (int minute = 0; minute < 14 * 1440; ++minute) rounds.run();
    EXPECT_EQ(rounds.written_bytes, 100U);
    for (int minute = 0; minute < 10; ++minute) rounds.run();
    EXPECT_EQ(rounds.written_bytes, 200U);
}

TEST(Extents, CompactedRecordsMayNotFollowAnExtentOlderThanTheirTombstones) {
    const PartitionBackup partition{.extents = {{.start = Offset(0), .end = Offset(10), .pack = {Timestamp(100)}}}};
    const Extent next{Offset(10), Offset(20)};
    EXPECT_TRUE(may_follow(partition, next, true, Timestamp(100)));
    EXPECT_TRUE(may_follow(partition, next, false, Timestamp(101)));
    EXPECT_FALSE(may_follow(partition, next, true, Timestamp(101)));
    EXPECT_TRUE(may_follow(partition, {Offset(0), Offset(20)}, true, Timestamp(101)));
}

TEST(Extents, DivergedLogAndLostRemoteSegmentDropAllExtents) {
    const PartitionBackup before{Offset(0), Offset(10), LeaderEpoch(0), {{Offset(10), Offset(20)}}};
    PartitionBackup partition = before;
    follow_log(partition, {Offset(0), Offset(10), LeaderEpoch(0), Offset(15), 0, true});
    EXPECT_EQ(partition, (PartitionBackup{Offset(0), Offset(10), LeaderEpoch(0), {}, 1}));
    partition = before;
    follow_log(partition, {Offset(0), Offset(5), LeaderEpoch(0), Offset(20)});
    EXPECT_EQ(partition.end(), Offset(5));
}

}  // namespace
}  // namespace moldau::backup
