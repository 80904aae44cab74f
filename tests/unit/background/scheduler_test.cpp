#include <support/manual_shard.h>

#include <gtest/gtest.h>

#include <moldau/background/scheduler.h>

namespace moldau::background {
namespace {

using namespace std::chrono_literals;

class SchedulerTest : public testing::Test {
 protected:
    /// Takes a second to end after the stop.
    runtime::Task<void> take_turns() {
        while (!scheduler_.is_stopped()) {
            const bool is_woken = co_await scheduler_.wait(shard_.now() + 1min);
            turns_.push_back(is_woken);
        }
        co_await runtime::sleep_until(shard_, shard_.now() + 1s);
    }

    runtime::Task<void> wait_once() {
        const bool is_woken = co_await scheduler_.wait();
        turns_.push_back(is_woken);
    }

    runtime::Task<void> join() {
        co_await scheduler_.join();
        is_joined_ = true;
    }

    runtime::ManualShard shard_;
    Scheduler scheduler_{shard_};
    std::vector<bool> turns_;
    bool is_joined_ = false;
};

TEST_F(SchedulerTest, WaitEndsAtItsDeadlineOrAWakeAndJoinWaitsForTheTask) {
    scheduler_.spawn(take_turns());
    shard_.advance(1min);
    scheduler_.wake();
    shard_.run_ready();
    runtime::spawn(shard_, join());
    shard_.advance(999ms);
    EXPECT_EQ(turns_, (std::vector{false, true, false}));
    EXPECT_FALSE(is_joined_);
    shard_.advance(1ms);
    EXPECT_TRUE(is_joined_);
}

TEST_F(SchedulerTest, WaitAfterTheStopEndsAtOnce) {
    scheduler_.spawn(wait_once());
    scheduler_.stop();
    shard_.run_ready();
    EXPECT_EQ(turns_, std::vector{false});
}

}  // namespace
}  // namespace moldau::background
