#include <vector>

#include <gtest/gtest.h>

#include <moldau/runtime/async.h>

#include "support/manual_shard.h"

namespace moldau::runtime {
namespace {

using namespace std::chrono_literals;

Task<void> count_slowly(Shard& shard, int& counted) {
    constexpr Chore counting{"counting", 1ms};
    for (; counted < 100; ++counted)
        if (shard.charge(counting)) co_await next_slice(shard);
}

TEST(Slices, OtherWorkRunsBetweenThem) {
    ManualShard shard;
    int counted = 0;
    int seen = -1;
    spawn(shard, count_slowly(shard, counted));
    shard.post([&] { shard.post([&] { seen = counted; }); });
    shard.run_ready();
    EXPECT_EQ(counted, 100);
    EXPECT_LE(seen, 10);
    EXPECT_EQ(shard.longest_turn, slice_time);
}

Task<void> hold(Shard& shard, Mutex& mutex, TimePoint deadline, int name, std::vector<int>& order) {
    const Mutex::Lock lock = co_await mutex.lock(deadline, name > 100);
    order.push_back(lock ? name : -name);
    if (lock) co_await sleep_until(shard, shard.now() + 10ms);
}

TEST(Mutex, ServesInOrderAndSkipsWhoHasGivenUp) {
    ManualShard shard;
    Mutex mutex(shard);
    std::vector<int> order;
    for (const int name : {1, 2, 3, 4})
        spawn(shard, hold(shard, mutex, name == 3 ? TimePoint(5ms) : never, name, order));
    shard.advance(15ms);
    EXPECT_EQ(order, (std::vector{1, -3, 2}));
    shard.advance(10ms);
    EXPECT_EQ(order, (std::vector{1, -3, 2, 4}));
}

TEST(Mutex, UrgentTasksPassThoseThatWait) {
    ManualShard shard;
    Mutex mutex(shard);
    std::vector<int> order;
    for (const int name : {1, 2, 101, 3, 102}) spawn(shard, hold(shard, mutex, never, name, order));
    shard.advance(1s);
    EXPECT_EQ(order, (std::vector{1, 101, 102, 2, 3}));
}

}  // namespace
}  // namespace moldau::runtime
