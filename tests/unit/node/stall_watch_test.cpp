#include "lifecycle/stall_watch.h"

#include <array>
#include <chrono>
#include <map>

#include <gtest/gtest.h>

#include "support/manual_shard.h"
#include "support/memory_disk.h"
#include "support/no_transport.h"

namespace moldau::node {
namespace {

class StallWatchTest : public testing::Test {
 protected:
    struct WatchedDisk : runtime::MemoryDisk {
        void watch(const std::string& directory, const std::shared_ptr<runtime::DiskActivity>& activity) override {
            activities[directory] = activity;
        }
        std::map<std::string, std::shared_ptr<runtime::DiskActivity>> activities;
    };

    /// Checks at each interval for that time, and returns the reason of a stall.
    std::string watch_for(runtime::Duration time, bool does_shard_run = true) {
        for (const runtime::TimePoint end = now + time; now < end;) {
            now += StallWatch::check_interval;
            watch->check(now);
            if (does_shard_run) shard.run_ready();
        }
        return watch->reason();
    }

    static constexpr std::chrono::seconds stall_timeout{7};
    static constexpr std::chrono::seconds margin{1};
    runtime::ManualShard shard;
    std::array<runtime::Shard*, 1> shards{&shard};
    WatchedDisk disk;
    runtime::NoTransport transport;
    std::array<std::string, 2> paths{"/first", "/second"};
    runtime::TimePoint now{};
    std::shared_ptr<StallWatch> watch =
        std::make_shared<StallWatch>(runtime::World{disk, transport, shards}, paths, stall_timeout, [](auto&) {});
};

TEST_F(StallWatchTest, PendingCallNamesItsDirectoryUntilItEnds) {
    {
        const runtime::DiskActivity::Call call(disk.activities["/second"].get());
        EXPECT_EQ(watch_for(stall_timeout - margin), "");
        EXPECT_EQ(watch_for(2 * margin), "the disk of /second hangs");
    }
    EXPECT_EQ(watch_for(margin), "");
}

TEST_F(StallWatchTest, LongCallIsNoStallWhileOtherSyncsEnd) {
    const runtime::DiskActivity::Call call(disk.activities["/first"].get());
    for (int i = 0; i < 3; ++i) {
        EXPECT_EQ(watch_for(stall_timeout - margin), "");
        disk.activities["/first"]->on_sync();
    }
}

TEST_F(StallWatchTest, ShardThatRunsNothingIsAStall) {
    EXPECT_EQ(watch_for(stall_timeout + margin, false), "a thread that serves partitions hangs");
    EXPECT_EQ(watch_for(margin), "");
}

TEST_F(StallWatchTest, PauseOfTheProcessIsNoStall) {
    const runtime::DiskActivity::Call call(disk.activities["/first"].get());
    watch_for(margin, false);
    now += 10 * stall_timeout;
    EXPECT_FALSE(watch->check(now));
}

}  // namespace
}  // namespace moldau::node
