#include <gtest/gtest.h>

#include <moldau/backup/thinning.h>

namespace moldau::backup {
namespace {

constexpr std::int64_t minutes_of_day = 1440;
constexpr std::int64_t day_ms = minutes_of_day * 60'000;
const TopicId thinned_topic = Uuid::from_halves(1, 2);

/// One backup a minute, each with a pack of its own. The topic gets one record a minute.
class ThinningTest : public testing::Test {
 protected:
    static Timestamp time_of(std::int64_t minute) { return Timestamp(1'000'000'000'000 + 60'000 * minute); }

    Backup next_backup() const {
        Backup backup{.declaration = declaration_, .packs = {{{time_of(minute_)}, 1}}};
        const Extent extent{.start = Offset(start_), .end = Offset(minute_ + 1), .pack = {time_of(minute_)}};
        if (has_topic_)
            backup.topics["t"] = {thinned_topic,
                                  true,
                                  {{0, {Offset(start_), Offset(start_), no_leader_epoch, {extent}, 0, is_lagging_}}}};
        if (has_topic_) backup.topics.at("t").partitions.at(0).truncations = truncations_;
        if (!holds_records_) backup.topics.at("t").partitions.at(0).extents.clear();
        return backup;
    }

    void run(std::int64_t minutes) {
        for (const std::int64_t end = minute_ + minutes; minute_ < end; ++minute_) {
            const Timestamp now = time_of(minute_);
            if (retention_minutes_) start_ = std::max<std::int64_t>(0, minute_ - *retention_minutes_);
            while (const auto time = series_.next_to_read(now, delay_ms_)) series_.add(*time, &stored_.at(*time));
            Backup& backup = stored_[now] = next_backup();
            lost_ = backup.lost_records = series_.find_lost_records(backup, now, delay_ms_);
            deletions_ = series_.find_deletions(backup, now, delay_ms_);
            series_.add(now, &backup);
            for (const Timestamp time : series_.thin(now, delay_ms_)) stored_.erase(time);
            const std::set<PackName> needed = series_.needed_packs(now, delay_ms_).value();
            for (const PackName& pack : needed) ASSERT_TRUE(pack.time == now || packs_.contains(pack));
            packs_ = needed;
        }
    }

    static std::set<LostRecords> lost_after(std::initializer_list<std::int64_t> minutes) {
        std::set<LostRecords> lost;
        for (const std::int64_t minute : minutes) lost.insert({"t", thinned_topic, time_of(minute)});
        return lost;
    }

    bool is_restorable(std::int64_t minute) const {
        return stored_.contains(time_of(minute)) && packs_.contains({time_of(minute)});
    }

    BackupSeries series_;
    std::map<Timestamp, Backup> stored_;
    std::set<PackName> packs_;
    std::map<TopicId, Deletion> deletions_;
    std::set<LostRecords> lost_;
    std::int32_t truncations_ = 0;
    std::int64_t delay_ms_ = day_ms;
    std::int64_t minute_ = 0;
    std::int64_t start_ = 0;
    std::optional<std::int64_t> retention_minutes_;
    std::string declaration_;
    bool has_topic_ = true;
    bool holds_records_ = true;
    bool is_lagging_ = false;
};

TEST_F(ThinningTest, LostRecordsAreNamedForAsLongAsTheirBackupIsRestorable) {
    run(100);
    EXPECT_TRUE(lost_.empty());
    truncations_ = 1;
    run(minutes_of_day);
    EXPECT_TRUE(lost_ == lost_after({99}));
    for (std::int64_t more = 0; more < minutes_of_day / 5; ++more) {
        ASSERT_EQ(!lost_.empty(), is_restorable(99));
        run(1);
    }
    EXPECT_TRUE(lost_.empty());
}

TEST_F(ThinningTest, LostRecordsAreNoLongerNamedWhileARestoredTopicHasThem) {
    run(100);
    truncations_ = 1;
    const auto is_named = [this](std::int64_t restored_minute, const PartitionBackup& restored) {
        Backup next = next_backup();
        next.topics["again"] = {.id = Uuid::from_halves(3, 4),
                                .partitions = {{0, restored}},
                                .origin = BackupName{Uuid::from_halves(5, 6), time_of(restored_minute)}.text(),
                                .source_id = thinned_topic};
        return !series_.find_lost_records(next, time_of(minute_), delay_ms_).empty();
    };
    EXPECT_FALSE(is_named(99, {Offset(0), Offset(100)}));
    EXPECT_TRUE(is_named(98, {Offset(0), Offset(100)}));
    EXPECT_TRUE(is_named(99, {Offset(1), Offset(100)}));
    EXPECT_TRUE(is_named(99, {Offset(0), Offset(99)}));
}

class LostSchemasTest : public ThinningTest {
 protected:
    LostSchemasTest() { series_.add(time_of(0), &backup_); }

    bool is_lost() const {
        const std::set<LostRecords> lost = series_.find_lost_records(backup_, time_of(100), delay_ms_);
        const LostRecords expected{"_schemas", thinned_topic, time_of(0)};
        EXPECT_EQ(lost.size(), lost.count(expected));
        return !lost.empty();
    }

    Backup backup_{.topics = {{"_schemas", {thinned_topic}}},
                   .schemas = {{"deleted", std::nullopt}, {"first", "1"}, {"second", "2"}}};
};

TEST_F(LostSchemasTest, ChangedRecordIsNotLost) {
    backup_.schemas.back().value = "other";
    EXPECT_FALSE(is_lost());
}

TEST_F(LostSchemasTest, RecordIsLostIfItVanishesWithoutATombstone) {
    backup_.schemas = {{"first", "1"}, {"second", std::nullopt}};
    EXPECT_FALSE(is_lost());
    backup_.schemas.pop_back();
    EXPECT_TRUE(is_lost());
    backup_.topics.clear();
    EXPECT_FALSE(is_lost());
}

TEST_F(LostSchemasTest, RestoredRecordIsNoLongerLost) {
    backup_.schemas.pop_back();
    series_.add(time_of(1), &backup_);
    EXPECT_TRUE(is_lost());
    backup_.schemas.push_back({"second", "2"});
    EXPECT_FALSE(is_lost());
}

TEST_F(LostSchemasTest, LastBackupWithThemIsNotThinned) {
    series_.add(time_of(1), &backup_);
    backup_.schemas.pop_back();
    for (const std::int64_t minute : {2, 3, 4}) series_.add(time_of(minute), &backup_);
    EXPECT_EQ(series_.thin(time_of(1000), delay_ms_), (std::vector{time_of(2), time_of(3)}));
}

TEST_F(ThinningTest, EachLossNamesItsOwnBackup) {
    for (truncations_ = 0; truncations_ < 3; ++truncations_) run(100);
    EXPECT_TRUE(lost_ == lost_after({99, 199}));
}

TEST_F(ThinningTest, LossNamesTheLastCompleteBackupWithTheSameRecords) {
    run(100);
    Backup offline = stored_.at(time_of(99));
    offline.topics.at("t").partitions.at(0).is_lagging = true;
    series_.add(time_of(99) + 1, &offline);
    truncations_ = 1;
    run(600);
    EXPECT_TRUE(lost_ == lost_after({99}));
}

TEST_F(ThinningTest, TruncationLosesNothingOfAPartitionThatStillEndsWithTheSameBatch) {
    Backup backup = next_backup();
    std::optional<LastBatch>& last_batch = backup.topics.at("t").partitions.at(0).last_batch;
    last_batch = {Offset(1), 5};
    series_.add(time_of(0), &backup);
    backup.topics.at("t").partitions.at(0).truncations = 1;
    EXPECT_TRUE(series_.find_lost_records(backup, time_of(1), delay_ms_).empty());
    last_batch = {Offset(1), 6};
    EXPECT_TRUE(series_.find_lost_records(backup, time_of(1), delay_ms_) == lost_after({0}));
}

TEST_F(ThinningTest, TruncationCountsAsADeletionOnlyIfRecordsAreLost) {
    run(100);
    truncations_ = 1;
    EXPECT_TRUE(series_.find_deletions(next_backup(), time_of(minute_), delay_ms_).empty());
    run(1);
    EXPECT_TRUE(deletions_.contains(thinned_topic));
}

TEST_F(ThinningTest, TrimmedOrDeletedTopicIsNotLost) {
    run(100);
    start_ = 50;
    run(1);
    EXPECT_TRUE(lost_.empty());
    has_topic_ = false;
    run(1);
    EXPECT_TRUE(lost_.empty());
}

TEST_F(ThinningTest, RegularRetentionLeavesFewBackupsWithGapsInProportionToTheirAge) {
    retention_minutes_ = 600;
    run(3 * minutes_of_day);
    EXPECT_LT(stored_.size(), 130U);
    for (auto each = std::next(stored_.begin()); each != stored_.end(); ++each)
        EXPECT_LE(each->first - std::prev(each)->first, 60'000 + (time_of(minute_) - std::prev(each)->first) / 10);
    EXPECT_LE(packs_.begin()->time, time_of(minute_) - day_ms);
    EXPECT_GT(packs_.begin()->time, time_of(minute_) - day_ms * 12 / 10);
}

TEST_F(ThinningTest, LastBackupBeforeEachMistakeStaysForTheDelay) {
    const std::vector<std::function<void()>> mistakes{[this] { start_ = minute_; }, [this] { declaration_ = "other"; },
                                                      [this] { has_topic_ = false; }};
    for (const auto& mistake : mistakes) {
        run(333);
        const std::int64_t before = minute_ - 1;
        mistake();
        run(minutes_of_day);
        EXPECT_TRUE(is_restorable(before));
        run(minutes_of_day / 5);
        EXPECT_FALSE(is_restorable(before));
    }
}

TEST_F(ThinningTest, DeletedTopicIsRestorableUntilTheNamedTime) {
    run(100);
    has_topic_ = false;
    run(minutes_of_day);
    EXPECT_GE(deletions_.at(thinned_topic).until, time_of(100) + day_ms);
    EXPECT_LE(deletions_.at(thinned_topic).until, time_of(100) + day_ms * 11 / 10);
    run(minutes_of_day / 5);
    EXPECT_TRUE(deletions_.empty());
}

// A round may read the settings before their change, and the records after it.
TEST_F(ThinningTest, LastBackupWithRecordsStaysAlthoughTheSettingsAreEqual) {
    run(333);
    holds_records_ = false;
    run(minutes_of_day);
    EXPECT_TRUE(is_restorable(332));
}

TEST_F(ThinningTest, WithoutADelayOnlyTheNewestAndTheNewestCompleteBackupKeepTheirPacks) {
    delay_ms_ = 0;
    run(100);
    EXPECT_EQ(packs_.size(), 1U);
    is_lagging_ = true;
    run(500);
    EXPECT_EQ(packs_.size(), 2U);
    EXPECT_TRUE(is_restorable(99));
}

TEST_F(ThinningTest, NoPackIsFreeWhileAProtectedBackupCannotBeRead) {
    run(3);
    series_.add(time_of(1), nullptr);
    EXPECT_FALSE(series_.needed_packs(time_of(3), delay_ms_));
}

TEST_F(ThinningTest, BackupsGoAfterThirtyDays) {
    run(10);
    minute_ += 31 * minutes_of_day;
    run(1);
    EXPECT_EQ(stored_.size(), 2U);
}

TEST_F(ThinningTest, DeletedTopicIsRestorableUntilItsFirstLastSegmentGoes) {
    run(10);
    has_topic_ = false;
    const Timestamp swept = time_of(9) + 1'000;
    DeletedSegmentsByTopic segments{{thinned_topic, {"t", {time_of(3), swept, swept + 5'000}}}};
    const auto name_at = [&](Timestamp now, const std::optional<DeletedSegmentsByTopic>& known) {
        const Backup next = next_backup();
        deletions_ = series_.name_deletions(next, known, deletions_, now, delay_ms_);
        series_.add(now, &next);
        return deletions_.at(thinned_topic).until;
    };
    EXPECT_EQ(name_at(time_of(10), segments), swept + day_ms);
    EXPECT_EQ(name_at(time_of(11), std::nullopt), swept + day_ms);

    // Only its packs are left.
    EXPECT_EQ(name_at(swept + day_ms + 10'000, DeletedSegmentsByTopic()), swept + day_ms);
}

TEST_F(ThinningTest, DeletedTopicIsNotRestorableOnceItsSegmentsAreRemoved) {
    Backup last = next_backup();
    last.topics.at("t").partitions.at(0).copied_end = Offset(1);
    series_.add(time_of(0), &last);
    const Timestamp now = time_of(2 * minutes_of_day);
    const auto name_with = [&](const std::optional<DeletedSegmentsByTopic>& segments) {
        return series_.name_deletions(Backup(), segments, {}, now, delay_ms_);
    };
    EXPECT_LT(name_with(DeletedSegmentsByTopic()).at(thinned_topic).until, now);
    EXPECT_TRUE(name_with(std::nullopt).empty());

    const DeletedSegmentsByTopic of_other_partition{{thinned_topic, {"t", {now}, {{1, Offset(0)}}}}};
    EXPECT_LT(name_with(of_other_partition).at(thinned_topic).until, now);

    const DeletedSegmentsByTopic not_deleted_yet{{thinned_topic, {"t", {}, {{0, Offset(0)}}}}};
    EXPECT_EQ(name_with(not_deleted_yet).at(thinned_topic).until, now + day_ms);
}

}  // namespace
}  // namespace moldau::backup
