// Logs that the flush scheduler makes durable by the journal, and what a start finds of them.

#include <moldau/storage/flush_scheduler.h>
#include <moldau/storage/journal_bytes.h>
#include <moldau/storage/journal_replay.h>
#include <moldau/storage/log_directory.h>
#include <moldau/storage/new_partitions.h>
#include <moldau/storage/partition_metadata.h>

#include "log_fixture.h"
#include "support/manual_shard.h"

namespace moldau::storage {
namespace {

JournalEntries entries_of(Bytes bytes) {
    JournalEntries entries;
    entries.copied = std::move(bytes);
    return entries;
}

using namespace std::chrono_literals;

class JournalTest : public LogTest {
 protected:
    static constexpr std::uint64_t journal_bytes = 8192;

    void SetUp() override {
        LogTest::SetUp();
        config = {};
        open();
        scheduler->use_journal(std::make_shared<Journal>(disk, JournalOptions{"/data", journal_bytes}));
        append_durably();  // creates the marker
    }
    void settle() {
        while (shard.run_ready() || disk.run_blocking_work()) {
        }
    }
    void append_durably(const Produced& produced = {}) {
        ASSERT_TRUE(append(1, produced));
        scheduler->flush_now(*log);
        settle();
        ASSERT_EQ(log->durable_end(), log->log_end());
    }
    void append_and_submit(const Produced& produced = {}) {
        ASSERT_TRUE(append(1, produced));
        scheduler->flush_now(*log);
        while (shard.run_ready()) {
        }
    }
    void pass(runtime::Duration time) {
        for (; time > 0s; time -= 1s) {
            shard.advance(1s);
            settle();
        }
    }
    void kill() {
        scheduler.reset();
        log.reset();
    }
    void cut_power() {
        kill();
        disk.lose_unsynced();
    }
    JournalSummary restart() {
        const auto replayed = replay_journal(disk, "/data");
        EXPECT_TRUE(replayed) << replayed.error().message;
        open();
        return replayed.value_or(JournalSummary{});
    }
    static JournalContent content_of(ByteView file) {
        JournalBytes bytes(file);
        return parse_journal(bytes).value().value_or(JournalContent{});
    }
    void replace_journal(JournalOptions with) {
        with.directory = "/data";
        scheduler = std::make_unique<FlushScheduler>(disk, shard, FlushConfig{}, [](Log&) {});
        scheduler->use_journal(std::make_shared<Journal>(disk, std::move(with)));
    }
    bool is_segment_synced() { return disk.durable(path(0, suffix::log)) == disk.content(path(0, suffix::log)); }

    runtime::ManualShard shard;
    std::unique_ptr<FlushScheduler> scheduler =
        std::make_unique<FlushScheduler>(disk, shard, FlushConfig{}, [](Log&) {});
};

TEST_F(JournalTest, OverlappingFlushesOfALogShareASync) {
    append_durably();
    const std::size_t before = disk.syncs;
    for (int i = 0; i < 3; ++i) append_and_submit();
    settle();
    EXPECT_EQ(disk.syncs - before, 1U);
    EXPECT_EQ(log->durable_end(), Offset(5));
    cut_power();
    restart();
    EXPECT_EQ(log->log_end(), Offset(5));
    expect_all_readable();
}

TEST_F(JournalTest, FlushAfterOneWithoutRoomMakesNothingDurable) {
    JournalEntries entries;
    std::array<JournalFlush, 3> flushes;
    for (JournalFlush& flush : flushes) {
        ASSERT_TRUE(append());
        flush = log->journal.begin_flush(entries).value_or(JournalFlush{});
    }
    log->finish_journal_flush(flushes[0], {});
    log->finish_journal_flush(flushes[1], fail(Errc::no_space, "the journal is full"));
    log->finish_journal_flush(flushes[2], {});
    EXPECT_EQ(log->durable_end(), Offset(2));
}

TEST_F(JournalTest, TruncationVoidsAllFlushesInFlight) {
    for (int i = 0; i < 3; ++i) append_and_submit();
    ASSERT_TRUE(log->begin_truncation(Offset(1), wall_now));
    scheduler->flush_now(*log);
    settle();
    EXPECT_EQ(log->durable_end(), Offset(1));
    cut_power();
    restart();
    EXPECT_EQ(log->log_end(), Offset(1));
}

TEST_F(JournalTest, AbortNeedsNoSyncOfItsOwnAndSurvivesAPowerCut) {
    write_in_transaction(ProducerId(7));
    append_durably();
    const std::size_t before = disk.syncs;
    abort(ProducerId(7));
    scheduler->flush_now(*log);
    settle();
    EXPECT_EQ(disk.syncs - before, 1U);
    EXPECT_FALSE(is_segment_synced());
    cut_power();
    restart();
    const ReadRequest all{.from = Offset(0), .max_bytes = 1 << 20, .up_to = log->log_end()};
    EXPECT_EQ(log->aborted_in(log->read(all).value(), all).value().size(), 1U);
}

TEST_F(JournalTest, FlushAfterARollSyncsNoIndex) {
    ASSERT_TRUE(log->roll(wall_now));
    ASSERT_TRUE(append());
    FlushJob job = log->begin_flush(FlushKind::data).value();
    EXPECT_TRUE(job.index_paths.empty());
    const Result<FlushOutcome> outcome = job.run(disk);
    log->finish_flush(std::move(job), outcome);
    EXPECT_EQ(log->durable_end(), log->log_end());
    EXPECT_EQ(log->begin_flush(FlushKind::checkpoint).value().index_paths.size(), 2U);
}

/// The log is long enough to reserve room, and has a flush in flight.
class GatheringTest : public JournalTest {
 protected:
    void SetUp() override {
        JournalTest::SetUp();
        disk.can_reserve = true;
        replace_journal({.directory = {}, .max_bytes = 1 << 20});
        for (int i = 0; i < 100; ++i) append_durably();
        append_and_submit();
    }
    /// Returns the batch's buffer, which lives as long as the log or the journal needs it.
    std::weak_ptr<const Bytes> lend() {
        const auto buffer = std::make_shared<const Bytes>(make_batch(log->log_end()));
        const ByteView batches[] = {*buffer};
        EXPECT_TRUE(log->append(batches, wall_now, buffer));
        scheduler->flush_now(*log, batches);
        return buffer;
    }
    bool is_written() { return disk.content(path(0, suffix::log)).size() == log->size_bytes(); }
};

TEST_F(GatheringTest, BatchesOfARoundShareAWriteAndTheirBuffersReturn) {
    const std::size_t before = disk.writes;
    std::vector<std::weak_ptr<const Bytes>> buffers(5);
    std::ranges::generate(buffers, [this] { return lend(); });
    EXPECT_FALSE(is_written());
    while (shard.run_ready()) {
    }
    settle();
    EXPECT_TRUE(is_written());
    EXPECT_EQ(log->durable_end(), log->log_end());
    EXPECT_EQ(disk.writes - before, 2U);  // one is the journal's
    EXPECT_TRUE(std::ranges::all_of(buffers, &std::weak_ptr<const Bytes>::expired));
    const Offset end = log->log_end();
    cut_power();
    restart();
    EXPECT_EQ(log->log_end(), end);
    expect_all_readable();
}

TEST_F(GatheringTest, ReaderDoesNotWaitForTheFlush) {
    lend();
    expect_all_readable();
    EXPECT_TRUE(is_written());
    EXPECT_LT(log->durable_end(), log->log_end());
}

TEST_F(GatheringTest, BatchWithoutAnOwnerIsWrittenAtOnceAfterTheGatheredOnes) {
    lend();
    ASSERT_TRUE(append());
    EXPECT_TRUE(is_written());
    expect_all_readable();
}

TEST_F(GatheringTest, RollLeavesNoGap) {
    lend();
    ASSERT_TRUE(log->roll(wall_now));
    EXPECT_TRUE(is_written());
    log->check_invariants();
}

TEST_F(GatheringTest, FullDiskFailsTheBatchThatFindsNoRoom) {
    disk.can_reserve = false;
    disk.capacity_bytes = 0;
    const auto buffer = std::make_shared<const Bytes>(make_batch(log->log_end()));
    const ByteView batches[] = {*buffer};
    const Offset end = log->log_end();
    EXPECT_EQ(log->append(batches, wall_now, buffer).error().code, Errc::no_space);
    EXPECT_EQ(log->log_end(), end);
    EXPECT_FALSE(log->failure());
}

TEST_F(GatheringTest, FailedWriteMakesNothingDurable) {
    const Offset first = log->log_end();
    const auto buffer = lend();
    while (shard.run_ready()) {
    }
    while (disk.run_blocking_work()) {
    }
    disk.fail_write = true;
    settle();
    EXPECT_TRUE(log->failure());
    EXPECT_EQ(log->durable_end(), first);
    EXPECT_TRUE(buffer.expired());
}

TEST_F(JournalTest, OneSyncCoversSeveralLogs) {
    LogOptions with = options();
    with.directory = "/data/topic-1";
    const std::unique_ptr<Log> other = Log::open(with).value();
    const auto append_to_both = [&] {
        const Bytes batch = make_batch(other->log_end());
        ASSERT_TRUE(other->append(std::array<ByteView, 1>{batch}, wall_now));
        ASSERT_TRUE(append());
        scheduler->flush_now(*other);
        scheduler->flush_now(*log);
        settle();
    };
    append_to_both();
    const std::size_t before = disk.syncs;
    append_to_both();
    EXPECT_EQ(disk.syncs - before, 1U);
    EXPECT_EQ(other->durable_end(), Offset(2));
    EXPECT_EQ(log->durable_end(), Offset(3));
}

TEST_F(JournalTest, PowerCutKeepsJournaledRecordsAndEarlierUnawaitedOnes) {
    ASSERT_TRUE(append());
    append_durably({.leader_epoch = LeaderEpoch(3)});
    EXPECT_FALSE(is_segment_synced());
    cut_power();
    EXPECT_GT(inspect_journal(disk, "/data")->missing_bytes, 0U);
    EXPECT_EQ(restart().partitions, 1U);
    EXPECT_EQ(log->log_end(), Offset(3));
    EXPECT_EQ(log->epochs().epoch_of(Offset(2)), LeaderEpoch(3));
    expect_all_readable();
}

TEST_F(JournalTest, FirstRecordOfPreparedLogNeedsOnlyTheJournal) {
    append_durably();  // creates the journal's file
    const TopicId id = Uuid::parse("qhGz0UNmQ6Wg5F5tWEUjDA").value();
    std::array partitions{NewPartition{log_directory, id}, NewPartition{"/data/topic-1", id, JournalToken{7}}};
    ASSERT_TRUE(prepare_partitions(disk, "/data", partitions));
    EXPECT_FALSE(partitions[0].is_prepared);  // it existed
    ASSERT_TRUE(partitions[1].is_prepared);

    LogOptions with = options();
    with.directory = partitions[1].directory;
    with.prepared_token = partitions[1].token;
    const std::unique_ptr<Log> older = std::move(log);
    open(with);
    const std::size_t before = disk.syncs;
    append_durably({.leader_epoch = LeaderEpoch(3)});
    EXPECT_EQ(disk.syncs - before, 1U);

    cut_power();
    ASSERT_TRUE(replay_journal(disk, "/data"));
    with.prepared_token.reset();
    open(with);
    EXPECT_EQ(log->log_end(), Offset(1));
    EXPECT_EQ(log->epochs().epoch_of(Offset(0)), LeaderEpoch(3));
    EXPECT_EQ(read_partition_metadata(disk, with.directory).value(), id);
}

TEST_F(JournalTest, ReplayAfterKillSyncsTheSegments) {
    append_durably();
    kill();
    EXPECT_EQ(replay_journal(disk, "/data")->missing_bytes, 0U);
    EXPECT_TRUE(is_segment_synced());
}

TEST_F(JournalTest, LargeFlushSyncsItsSegmentAndLaterEntriesFollowIt) {
    append_durably();
    append_durably({.value_bytes = journal_bytes});
    EXPECT_TRUE(is_segment_synced());
    EXPECT_LT(inspect_journal(disk, "/data")->bytes, journal_bytes);
    append_durably();
    cut_power();
    restart();
    EXPECT_EQ(log->log_end(), Offset(4));
}

TEST_F(JournalTest, ReusedSpaceLosesNothing) {
    std::size_t journaled = 0;
    while (log->size_bytes() < 10 * journal_bytes) {
        append_durably();
        if (!is_segment_synced()) ++journaled;
    }
    const Offset end = log->log_end();
    EXPECT_GT(journaled, end.value() * 9 / 10);
    for (const auto name : journal_file_names)
        EXPECT_EQ(disk.content(runtime::join_path("/data", name)).size(), journal_bytes / 2);
    cut_power();
    restart();
    EXPECT_EQ(log->log_end(), end);
}

TEST_F(JournalTest, PinnedFileIsNotReused) {
    ASSERT_TRUE(disk.create_directories("/other"));
    const auto journal = std::make_shared<Journal>(disk, JournalOptions{"/other", journal_bytes});
    const auto fill_a_file = [&] {
        Result<Journal::Pin> result;
        journal->submit(entries_of(Bytes(journal_bytes / 3, 1)), 1, shard,
                        [&](const Result<Journal::Pin>& pin) { result = pin; });
        settle();
        return result;
    };
    Result<Journal::Pin> oldest = fill_a_file();
    ASSERT_TRUE(oldest);
    ASSERT_TRUE(fill_a_file());
    const Result<Journal::Pin> rejected = fill_a_file();
    ASSERT_FALSE(rejected);
    EXPECT_EQ(rejected.error().code, Errc::no_space);
    oldest->reset();
    EXPECT_TRUE(fill_a_file());
}

TEST_F(JournalTest, JournalLargerThanAPortionIsReplayedWhole) {
    replace_journal({"", 128 << 20});
    const JournalToken token = [this] {
        append_durably();
        JournalBytes bytes(disk.content("/data/.moldau-journal-1"));
        return JournalToken{load_big_endian<std::uint64_t>(
            bytes.from(journal_file_header_bytes + journal_group_header_bytes, sizeof(JournalToken)).data())};
    }();
    Bytes segment = disk.content(path(0, suffix::log));
    cut_power();
    Bytes& file = disk.content("/data/.moldau-journal-1");
    const JournalContent content = content_of(file);
    file.resize(content.end_position);
    for (std::uint8_t i = 0; i < 40; ++i) {
        Bytes entry(JournalEntry::header_bytes + (1 << 20), i);
        const ByteView bytes = ByteView(entry).subspan(JournalEntry::header_bytes);
        JournalEntry{token, Offset(0), static_cast<std::uint32_t>(segment.size()), bytes}.encode_header(entry.data());
        const auto header = encode_journal_group_header({content.first_group.generation, content.next_sequence + i},
                                                        std::array<ByteView, 1>{entry});
        file.insert(file.end(), header.begin(), header.end());
        file.insert(file.end(), entry.begin(), entry.end());
        segment.insert(segment.end(), bytes.begin(), bytes.end());
    }
    const std::uint64_t used = disk.used_bytes();
    disk.capacity_bytes = used + (36 << 20);
    EXPECT_EQ(replay_journal(disk, "/data").value().unrestored.size(), 1U);
    EXPECT_EQ(disk.used_bytes(), used) << "other logs may need the room";
    disk.capacity_bytes = UINT64_MAX;
    EXPECT_EQ(replay_journal(disk, "/data").value().partitions, 1U);
    EXPECT_TRUE(text_of(disk.durable(path(0, suffix::log))) == text_of(segment));
}

TEST_F(JournalTest, FileGrowsWithTheLogsUpToTheLimit) {
    const auto file_bytes_with = [this](std::size_t logs, std::uint64_t max_bytes) {
        EXPECT_TRUE(remove_journal(disk, "/data"));
        const auto journal = std::make_shared<Journal>(
            disk, JournalOptions{.directory = "/data", .max_bytes = max_bytes, .base_bytes = 2 << 20});
        std::vector<Journal::Pin> pins;
        while (!disk.has("/data/.moldau-journal-0")) {
            journal->submit(entries_of(Bytes(100'000)), 1, shard,
                            [&](const auto& pin) { pins.assign(logs, pin.value()); });
            settle();
        }
        return disk.content("/data/.moldau-journal-1").size();
    };
    EXPECT_EQ(file_bytes_with(1, 8 << 20) >> 20, 1U);
    EXPECT_EQ(file_bytes_with(16, 8 << 20) >> 20, 3U);
    EXPECT_EQ(file_bytes_with(1000, 8 << 20) >> 20, 4U);
}

TEST_F(JournalTest, TruncatedRecordsDoNotReturn) {
    append_durably();
    append_durably();
    ASSERT_TRUE(log->begin_truncation(Offset(1), wall_now));
    scheduler->flush_now(*log);
    settle();
    cut_power();
    restart();
    EXPECT_EQ(log->log_end(), Offset(1));
}

TEST_F(JournalTest, LogThatAnotherBrokerHasOpenedIsNotReplayed) {
    append_durably();
    kill();
    open();  // without a replay, as an older release does
    ASSERT_TRUE(log->truncate_to(Offset(1), wall_now));
    log.reset();
    EXPECT_EQ(restart().partitions, 0U);
    EXPECT_EQ(log->log_end(), Offset(1));
}

TEST_F(JournalTest, CheckpointWaitsForAMinuteAndEndsTheEntries) {
    append_durably();
    pass(50s);
    EXPECT_EQ(log->recovery_point(), Offset(0));
    pass(15s);
    EXPECT_EQ(log->recovery_point(), Offset(2));
    EXPECT_EQ(inspect_journal(disk, "/data")->partitions, 0U);
}

TEST_F(JournalTest, FullDiskFallsBackToTheSegment) {
    disk.capacity_bytes = disk.used_bytes() + 1000;
    append_durably();
    EXPECT_TRUE(is_segment_synced());
}

TEST_F(JournalTest, FailedSyncIsFinal) {
    append_durably();
    disk.fail_sync = true;
    ASSERT_TRUE(append());
    scheduler->flush_now(*log);
    settle();
    EXPECT_TRUE(log->failure());
    EXPECT_EQ(log->durable_end(), Offset(2));
}

TEST_F(JournalTest, ForgottenLogIsSyncedAndClosesWithoutMarker) {
    append_durably();
    runtime::spawn(shard, scheduler->forget(*log));
    settle();
    EXPECT_TRUE(is_segment_synced());
    ASSERT_TRUE(log->close());
    const auto files = disk.list(log_directory).value();
    for (const runtime::DirectoryEntry& file : files) EXPECT_EQ(token_of_marker(file.name), JournalToken::none);
}

TEST_F(JournalTest, DamagedEndOfTheOlderFileIsReported) {
    while (!disk.has("/data/.moldau-journal-0")) append_durably();
    kill();
    Bytes& older = disk.content("/data/.moldau-journal-1");
    older[content_of(older).end_position - 1] ^= 1;
    EXPECT_TRUE(restart().damage.starts_with("/data/.moldau-journal-1: the entries at byte"));
}

TEST_F(JournalTest, DamageOfObsoleteEntriesConcernsNoLog) {
    for (int i = 0; i < 3; ++i) append_durably();
    pass(70s);
    cut_power();
    Bytes& file = disk.content("/data/.moldau-journal-1");
    const Bytes whole = file;
    const std::size_t end = content_of(whole).end_position;
    for (std::size_t at = 0; at < end / 2; ++at) {
        file = whole;
        file[at] ^= 2;
        const JournalSummary replayed = replay_journal(disk, "/data").value();
        EXPECT_FALSE(replayed.damage.empty()) << at;
        EXPECT_EQ(replayed.incomplete, 0U) << at;
    }
    std::fill_n(file.begin(), end / 2, 0);
    restart();
    EXPECT_EQ(log->log_end(), Offset(4));
}

TEST_F(JournalTest, DamageAndPowerCutNeverShortenALogSilently) {
    for (int i = 0; i < 3; ++i) append_durably();
    cut_power();
    const std::size_t end = content_of(disk.content("/data/.moldau-journal-1")).end_position;
    const std::size_t last_group = end - (end - journal_file_header_bytes) / 3;
    for (std::size_t at = 0; at < last_group; ++at) {
        runtime::MemoryDisk image;
        image.take_image_of(disk);
        image.content("/data/.moldau-journal-1")[at] ^= 2;
        ASSERT_TRUE(replay_journal(image, "/data"));
        const auto opened = Log::open({.disk = image, .directory = log_directory, .name = options().name});
        if (at < journal_file_header_bytes) {
            EXPECT_EQ(opened.value()->log_end(), Offset(4)) << at;
        } else {
            ASSERT_FALSE(opened) << at;
            EXPECT_TRUE(opened.error().message.contains("removes /data/topic-0/moldau.incomplete"));
        }
    }
}

TEST_F(JournalTest, RemainsOfALostEntryMarkItsLog) {
    append_durably();
    const Bytes synced = disk.durable(path(0, suffix::log));
    kill();
    disk.content(path(0, suffix::log)) = synced;
    // The only later group is obsolete, so that no intact entry shows the power cut.
    Bytes& file = disk.content("/data/.moldau-journal-1");
    const JournalContent content = content_of(file);
    const auto later = encode_journal_group_header({content.first_group.generation, content.next_sequence}, {});
    std::ranges::copy(later, file.begin() + static_cast<std::ptrdiff_t>(content.end_position));
    file[content.end_position - 1] ^= 1;
    EXPECT_EQ(replay_journal(disk, "/data")->incomplete, 1U);
}

TEST_F(JournalTest, FullDiskKeepsEntriesOverRestartsUntilThereIsRoom) {
    while (!disk.has("/data/.moldau-journal-0")) append_durably();
    append_durably();
    const Offset end = log->log_end();
    cut_power();
    disk.capacity_bytes = disk.used_bytes();
    for (int start = 0; start < 2; ++start) {
        const auto directory = LogDirectory::open(disk, "/data").value();
        ASSERT_TRUE(directory->begin_writing());
        disk.lose_unsynced();
    }
    KeptJournal kept(disk, "/data");
    ASSERT_TRUE(kept.replay());
    EXPECT_EQ(kept.check_restored(log_directory).error().code, Errc::no_space);
    EXPECT_TRUE(kept.check_restored("/data/other-0"));

    disk.capacity_bytes = UINT64_MAX;
    ASSERT_TRUE(kept.is_replay_due(true));
    ASSERT_TRUE(kept.replay());
    ASSERT_TRUE(kept.check_restored(log_directory));
    EXPECT_FALSE(disk.has("/data/.moldau-journal-kept-0"));
    disk.lose_unsynced();
    open();
    EXPECT_EQ(log->log_end(), end);
}

}  // namespace
}  // namespace moldau::storage
