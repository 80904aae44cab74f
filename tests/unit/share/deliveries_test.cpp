#include <gtest/gtest.h>

#include <moldau/share/deliveries.h>

namespace moldau::share {
namespace {

using protocol::ErrorCode;

/// A log of batches with ten records each.
class DeliveriesTest : public testing::Test {
 protected:
    DeliveriesTest() { load(0, {}); }
    void TearDown() override { deliveries_->check_invariants(); }

    void load(std::int64_t start, const std::vector<StateRange>& stored) {
        deliveries_.emplace(Offset(start), stored, rules_, counters_);
    }
    /// Returns the ranges as "first-last/count".
    std::string acquire(std::string_view member, std::int64_t records, bool is_strict = false,
                        std::int64_t batch_size = 500) {
        std::vector<LogBatch> batches;
        const std::int64_t from = deliveries_->next_offset().value_or(deliveries_->end()).value();
        for (std::int64_t first = from / 10 * 10; first < from + 1000; first += 10)
            batches.push_back({Offset(first), Offset(first + 10), !markers_.contains(first)});
        std::string text;
        for (const AcquiredRange& range :
             deliveries_->acquire(batches, {MemberId(member), records, batch_size, is_strict}, now_ms_))
            text += fmt::format("{}{}-{}/{}", text.empty() ? "" : " ", range.first, range.end - 1, range.count);
        return text;
    }
    ErrorCode ack(std::string_view member, std::int64_t first, std::int64_t last, AckType type) {
        const std::vector<AckBatch> batches{{Offset(first), Offset(last), {static_cast<std::int8_t>(type)}}};
        return deliveries_->acknowledge(MemberId(member), batches, now_ms_).error;
    }

    DeliveryRules rules_;
    DeliveryCounters counters_;
    std::optional<Deliveries> deliveries_;
    std::set<std::int64_t> markers_;
    std::int64_t now_ms_ = 0;
};

TEST_F(DeliveriesTest, ModesEndAtTheBatchOrAtTheLimit) {
    EXPECT_EQ(acquire("a", 15), "0-19/1");
    EXPECT_EQ(acquire("b", 15, true), "20-34/1");
    EXPECT_EQ(acquire("c", 40, false, 20), "35-59/1 60-79/1");
}

TEST_F(DeliveriesTest, HeldRecordDoesNotStopThePartition) {
    rules_.max_locks = 20;
    load(0, {});
    EXPECT_EQ(acquire("slow", 1, true), "0-0/1");
    EXPECT_EQ(acquire("a", 100, true), "1-19/1");
    EXPECT_EQ(deliveries_->next_offset(), std::nullopt);
    EXPECT_EQ(ack("a", 1, 19, AckType::accept), ErrorCode::none);
    EXPECT_EQ(acquire("a", 100, true), "20-38/1");
    EXPECT_EQ(ack("a", 25, 26, AckType::release), ErrorCode::none);
    EXPECT_EQ(acquire("b", 100), "25-26/2");
}

TEST_F(DeliveriesTest, InvalidAcknowledgementChangesNothing) {
    acquire("a", 10);
    acquire("b", 10);
    const std::vector<AckBatch> batches{{Offset(0), Offset(4), {1}}, {Offset(8), Offset(12), {1}}};
    EXPECT_EQ(deliveries_->acknowledge(MemberId("a"), batches, 0).error, ErrorCode::invalid_record_state);
    EXPECT_EQ(ack("b", 10, 20, AckType::accept), ErrorCode::invalid_request);
    EXPECT_FALSE(deliveries_->has_changes());
}

TEST_F(DeliveriesTest, RenewalRestartsTheLockAndIsNotStored) {
    acquire("a", 10);
    now_ms_ = 20'000;
    EXPECT_EQ(ack("a", 0, 4, AckType::renew), ErrorCode::none);
    EXPECT_FALSE(deliveries_->has_changes());
    deliveries_->expire_locks(30'000);
    EXPECT_EQ(acquire("b", 1), "5-9/2");
    EXPECT_EQ(deliveries_->next_deadline_ms(), 50'000);
    rules_.allows_renewal = false;
    deliveries_->set_rules(rules_);
    EXPECT_EQ(ack("a", 0, 4, AckType::renew), ErrorCode::invalid_record_state);
}

TEST_F(DeliveriesTest, FailingRecordsGoOutInSmallerGroupsUntilTheLimit) {
    for (const std::string_view expected : {"0-9/1", "0-9/2", "0-9/3", "0-4/4", "0-0/5"}) {
        EXPECT_EQ(acquire("a", 10), expected);
        deliveries_->release(MemberId("a"));
    }
    EXPECT_EQ(deliveries_->start(), Offset(1));
    EXPECT_EQ(counters_.exhausted, 1U);
}

TEST_F(DeliveriesTest, HolesBetweenStoredRangesAreAvailable) {
    load(0, {{Offset(10), Offset(20), RecordState::acknowledged, 1}});
    EXPECT_EQ(acquire("a", 20), "0-9/1 20-29/1");
}

TEST_F(DeliveriesTest, MarkersAreArchivedWithoutDelivery) {
    markers_ = {0, 20};
    EXPECT_EQ(acquire("a", 10), "10-19/1");
    EXPECT_EQ(ack("a", 10, 19, AckType::accept), ErrorCode::none);
    EXPECT_EQ(deliveries_->start(), Offset(30));
}

TEST_F(DeliveriesTest, RejectedRecordHoldsTheStartUntilItsLetterIsWritten) {
    rules_.has_dead_letters = true;
    load(0, {});
    acquire("a", 10);
    const std::vector<AckBatch> batches{{Offset(0), Offset(2), {1, 3, 1}}};
    EXPECT_EQ(deliveries_->acknowledge(MemberId("a"), batches, 0).error, ErrorCode::none);
    const Changes changes = deliveries_->take_changes();
    EXPECT_EQ(changes.start, Offset(1));
    EXPECT_EQ(changes.finished, 1);
    load(1, changes.ranges);
    const std::vector<DeadRange> dead = deliveries_->dead_ranges(10);
    ASSERT_EQ(dead.size(), 1U);
    EXPECT_TRUE(dead.front().was_rejected);
    deliveries_->archive(dead.front());
    EXPECT_EQ(deliveries_->start(), Offset(3));
}

TEST_F(DeliveriesTest, RangesAreBounded) {
    acquire("slow", 1, true);
    while (const std::optional<Offset> next = deliveries_->next_offset()) {
        acquire("a", 1, true);
        ack("a", next->value(), next->value(), next->value() % 2 == 0 ? AckType::accept : AckType::reject);
    }
    EXPECT_EQ(deliveries_->end(), Offset(max_delivery_ranges));
}

TEST(AckBatches, MalformedOnesAreRejected) {
    const auto error_of = [](const std::vector<AckBatch>& batches, bool may_renew = false) {
        return check_ack_batches(batches, may_renew).error;
    };
    EXPECT_EQ(error_of({{Offset(0), Offset(1), {0, 3}}, {Offset(2), Offset(9), {4}}}, true), ErrorCode::none);
    for (const std::vector<AckBatch>& batches : std::vector<std::vector<AckBatch>>{
             {{Offset(2), Offset(1), {1}}},
             {{Offset(-1), Offset(1), {1}}},
             {{Offset(0), Offset(INT64_MAX), {1}}},
             {{Offset(0), Offset(2), {1, 1}}},
             {{Offset(0), Offset(0), {}}},
             {{Offset(0), Offset(0), {4}}},
             {{Offset(0), Offset(0), {-1}}},
             {{Offset(0), Offset(2), {1}}, {Offset(2), Offset(3), {1}}},
         })
        EXPECT_EQ(error_of(batches), ErrorCode::invalid_request);
}

}  // namespace
}  // namespace moldau::share
