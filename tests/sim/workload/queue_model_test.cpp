#include "queue_model.h"

#include <gtest/gtest.h>

namespace moldau::sim {
namespace {

const QueueModel::Record job{.partition = 0, .offset = Offset(7), .id = {1, 1}};

runtime::TimePoint at_second(int second) {
    return runtime::TimePoint(std::chrono::seconds(second));
}

/// Each life of a broker leads in the epoch of its number.
QueueModel::Exchange exchange_with(int life, int second) {
    return {static_cast<Model::Life>(life), LeaderEpoch(life), LeaderEpoch(life), at_second(second),
            at_second(second + 1)};
}

TEST(QueueModel, ConfirmedRecordReturnsOnlyFromDeposedLeader) {
    QueueModel model({});
    model.confirmed(job, exchange_with(2, 10));
    EXPECT_EQ(model.delivered(job, {exchange_with(1, 20), 1}), "");
    EXPECT_EQ(model.delivered(job, {exchange_with(3, 10), 1}), "");
    EXPECT_NE(model.delivered(job, {exchange_with(2, 20), 1}), "");
    EXPECT_NE(model.delivered(job, {exchange_with(4, 20), 1}), "");
    model.reset();
    EXPECT_EQ(model.delivered(job, {exchange_with(4, 30), 1}), "");
}

TEST(QueueModel, CountRisesToTheLimitWithinAnEpoch) {
    QueueModel model({.count_limit = 3});
    EXPECT_EQ(model.delivered(job, {exchange_with(1, 0), 2}), "");
    EXPECT_NE(model.delivered(job, {exchange_with(1, 5), 2}), "");
    EXPECT_NE(model.delivered(job, {exchange_with(1, 5), 1}), "");
    EXPECT_NE(model.delivered(job, {exchange_with(1, 5), 4}), "");
    EXPECT_EQ(model.delivered(job, {exchange_with(2, 5), 1}), "");
}

TEST(QueueModel, DeliveryDuringALockIsASecondHolder) {
    QueueModel model({});
    const QueueModel::Delivery first{exchange_with(1, 0), 1};
    EXPECT_EQ(model.delivered(job, first), "");
    EXPECT_EQ(model.delivered(job, {exchange_with(1, 5), 2}), "");
    EXPECT_EQ(model.was_held(job, first, at_second(5)), "");
    EXPECT_NE(model.was_held(job, first, at_second(7)), "");
}

TEST(QueueModel, RecordEndsAcceptedOrWithAJustifiedLetter) {
    QueueModel model({.count_limit = 3, .has_dead_letters = true});
    const QueueModel::Letter early{.offset = job.offset, .count = 1};
    EXPECT_NE(model.check_whole({job}, {}), "");
    EXPECT_NE(model.check_whole({job}, {early}), "");
    EXPECT_EQ(model.check_whole({job}, {{.offset = job.offset, .count = 3}}), "");
    model.rejecting(job);
    EXPECT_NE(model.check_whole({job}, {}), "");
    EXPECT_EQ(model.check_whole({job}, {early, early}), "");
    EXPECT_NE(model.check_whole({}, {early}), "");
    model.accepting(job);
    EXPECT_EQ(model.check_whole({job}, {}), "");
}

}  // namespace
}  // namespace moldau::sim
