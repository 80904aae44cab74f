// Random logs of keyed records and transactions, compacted again and again: consumers of either isolation level find
// the same last value of each key as before.

#include <cstdlib>
#include <iterator>
#include <random>
#include <string>

#include "cleaner_fixture.h"

namespace moldau::storage {
namespace {

class CleanerPropertyTest : public CleanerTest {
 protected:
    std::uint64_t below(std::uint64_t bound) {
        return std::uniform_int_distribution<std::uint64_t>(0, bound - 1)(random);
    }

    void put_some() {
        std::vector<Keyed> some;
        for (std::uint64_t left = 1 + below(6); left > 0; --left) {
            Keyed record{.key = "key-" + std::to_string(below(keys)), .timestamp = wall_now + below(1000)};
            if (below(5) > 0) record.value = std::string(below(30), 'v') + std::to_string(++written);
            some.push_back(record);
        }
        protocol::BatchOptions batch{.codec = static_cast<protocol::Codec>(below(5))};
        if (below(10) == 0) batch.base_offset = log->log_end() + below(3);
        if (below(3) == 0) {
            batch.producer_id = ProducerId(below(3));
            batch.producer_epoch = ProducerEpoch(0);
            batch.base_sequence = static_cast<std::int32_t>(written % 1000);
        } else if (below(2) == 0) {
            batch.producer_id = ProducerId(10 + below(3));
            batch.producer_epoch = epochs[batch.producer_id];
            batch.transactional = true;
        }
        const Offset end = log->log_end();
        put(some, batch);
        std::vector<Found> appended = records(end);
        if (batch.transactional) {
            std::vector<Offset>& offsets = open_transactions[batch.producer_id];
            for (const Found& each : appended) offsets.push_back(each.offset);
        }
        std::ranges::move(appended, std::back_inserter(history));
    }

    void end_one() {
        if (open_transactions.empty()) return;
        const auto ended =
            std::next(open_transactions.begin(), static_cast<std::ptrdiff_t>(below(open_transactions.size())));
        const auto& [producer, offsets] = *ended;
        const bool commit = below(2) == 0;
        ProducerEpoch& epoch = epochs[producer];
        if (below(2) == 0) ++epoch;  // as with transaction.version 2
        const Bytes marker = protocol::end_transaction_batch({.base_offset = log->log_end(),
                                                              .leader_epoch = LeaderEpoch(0),
                                                              .producer_id = producer,
                                                              .producer_epoch = epoch},
                                                             {.commit = commit}, wall_now);
        const ByteView parts[] = {marker};
        ASSERT_TRUE(log->append(parts, wall_now));
        if (!commit) aborted.insert(offsets.begin(), offsets.end());
        open_transactions.erase(ended);
    }

    std::vector<Found> without_aborted(std::vector<Found> records) const {
        std::erase_if(records, [&](const Found& each) { return aborted.contains(each.offset); });
        return records;
    }

    /// Each record that is there is as it was appended, in the order of offsets.
    void expect_right(const std::vector<Found>& before) {
        const std::vector<Found> after = records();
        EXPECT_EQ(state_of(without_aborted(after)), state_of(without_aborted(history)));
        auto was = before.begin();
        for (const Found& each : after) {
            was = std::find(was, before.end(), each);
            ASSERT_NE(was, before.end()) << each.offset.value();
            ++was;
        }
        std::vector<Found> committed = without_aborted(history);
        log->on_high_watermark(log->log_end());
        const Offset stable = log->last_stable_offset(log->log_end());
        std::erase_if(committed, [&](const Found& each) { return each.offset >= stable; });
        EXPECT_EQ(state_of(committed_records()), state_of(committed));
        EXPECT_EQ(stable == log->log_end(), open_transactions.empty());
    }

    /// Expects that the reopened log knows the last batches of each producer. After a crash, a snapshot may restore
    /// producers that had expired. Compaction may have removed their batches, so these are not expected.
    void expect_known(const Producers& known) {
        for (const auto& [id, entry] : known) {
            auto kept = std::ranges::count_if(entry.batches(),
                                              [&](const auto& batch) { return batch.last_offset >= forgotten_end; });
            if (has_lost_snapshots) kept = std::min<std::ptrdiff_t>(kept, 1);  // a compacted log has only the last one
            if (kept == 0 && !entry.in_transaction()) continue;
            const ProducerEntry* found = log->producers().find(id);
            ASSERT_NE(found, nullptr) << id.value();
            EXPECT_EQ(found->epoch, entry.epoch);
            EXPECT_EQ(found->in_transaction(), entry.in_transaction());
            // The log alone may also tell of batches from before the producer was forgotten.
            ASSERT_GE(found->count, kept);
            // Their times may be others: the record with the latest one may be gone.
            const auto expected = entry.batches().last(static_cast<std::size_t>(kept));
            const auto left = found->batches().last(expected.size());
            for (std::size_t i = 0; i < expected.size(); ++i) {
                EXPECT_EQ(left[i].last_sequence, expected[i].last_sequence) << id.value();
                EXPECT_EQ(left[i].last_offset, expected[i].last_offset) << id.value();
                EXPECT_EQ(left[i].offset_delta, expected[i].offset_delta) << id.value();
            }
        }
    }

    bool has_lost_snapshots = false;

    void run_seed(std::uint64_t seed) {
        SCOPED_TRACE("seed " + std::to_string(seed));
        random.seed(seed);
        keys = 1 + below(40);
        map_bytes = below(2) == 0 ? (2 + below(20)) * 24 : 1 << 20;
        config.segment_bytes = static_cast<std::int32_t>(300 + below(1500));
        config.delete_retention_ms = static_cast<std::int64_t>(below(3000));
        open();
        Timestamp now = wall_now;
        for (int round = 0; round < 12 && !HasFailure(); ++round) {
            for (std::uint64_t left = below(40); left > 0; --left) {
                put_some();
                if (below(4) == 0) end_one();
            }
            if (below(3) == 0)
                while (!open_transactions.empty()) end_one();
            if (below(6) == 0) {
                log->retention.remove_expired_producers(wall_now + 30 * day_ms);
                forgotten_end = log->log_end();
            }
            const std::vector<Found> before = records();
            now = now + static_cast<std::int64_t>(below(2000));
            if (below(4) > 0) seal();
            flush(FlushKind::checkpoint);
            const Offset active = log->files().active_segment_base();
            const std::vector<Bytes> untouched = batches(active);
            const auto cleaned = clean(now);
            ASSERT_TRUE(cleaned) << cleaned.error().message;
            expect_right(before);
            EXPECT_EQ(batches(active), untouched);
            const auto known = log->producers().producers();
            switch (below(5)) {
                case 0:
                    close_and_reopen();
                    break;
                case 1:
                    crash_and_reopen();
                    break;
                case 2:
                    crash_without_what_was_not_synced();
                    break;
                case 3:
                    recover_from_the_log_alone();
                    has_lost_snapshots = true;
                    break;
                default:
                    break;
            }
            expect_known(known);
            expect_right(before);
        }
    }

    std::mt19937_64 random;
    std::uint64_t keys = 0;
    std::uint64_t written = 0;
    std::vector<Found> history;  // all records that were appended
    std::set<Offset> aborted;
    std::map<ProducerId, std::vector<Offset>> open_transactions;
    std::map<ProducerId, ProducerEpoch> epochs;
    Offset forgotten_end{0};  // of the log when its producers were last forgotten
};

TEST_F(CleanerPropertyTest, AnyLogKeepsTheLastValueOfEachKeyForBothIsolationLevels) {
    const char* chosen = std::getenv("MOLDAU_SEED");
    std::uint64_t first = std::getenv("MOLDAU_SOAK") != nullptr ? std::random_device{}() % 1'000'000 : 1;
    if (chosen != nullptr) first = std::stoull(chosen);
    std::printf("seeds from %llu on\n", static_cast<unsigned long long>(first));
    for (std::uint64_t seed = first; seed < first + 40 && !HasFailure(); ++seed) {
        log.reset();
        static_cast<void>(runtime::remove_all(disk, log_directory));
        history.clear();
        aborted.clear();
        open_transactions.clear();
        epochs.clear();
        forgotten_end = Offset(0);
        written = 0;
        run_seed(seed);
    }
}

}  // namespace
}  // namespace moldau::storage
