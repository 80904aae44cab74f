#include <gtest/gtest.h>

#include <moldau/monitor/monitor.h>

#include "support/node_machine.h"

namespace moldau::monitor {
namespace {

std::string reason(node::NodeMachine& machine, Phase phase) {
    return unready_reason(machine.node(), machine.shard(), phase);
}

TEST(Readiness, NeedsAnUnfencedNodeWithOpenListeners) {
    runtime::MemoryDisk disk;
    node::NodeMachine machine(disk);
    EXPECT_EQ(reason(machine, Phase::starting), "the broker is starting: its listeners are not open yet");
    EXPECT_EQ(reason(machine, Phase::serving),
              "the broker is fenced: the controller does not hear from it, or its disk is full");
    ASSERT_TRUE(machine.start());
    EXPECT_EQ(reason(machine, Phase::starting), "the broker is starting: its listeners are not open yet");
    EXPECT_EQ(reason(machine, Phase::serving), "");
    EXPECT_EQ(reason(machine, Phase::stopping), "the broker is stopping");
}

TEST(Readiness, EndsWithTheLogDirectory) {
    runtime::MemoryDisk disk;
    node::NodeMachine machine(disk);
    ASSERT_TRUE(machine.start());
    disk.fail_sync = true;
    machine.create_topic("events");
    machine.advance(std::chrono::seconds(10));
    EXPECT_TRUE(reason(machine, Phase::serving).starts_with("the broker has failed: "))
        << reason(machine, Phase::serving);
}

}  // namespace
}  // namespace moldau::monitor
