// Records of consumer groups: as Apache Kafka writes them, and in the orders that compaction leaves.

#include "consumer_world.h"
#include "machines/group/metadata_hash.h"
#include "machines/group/xxh3.h"

namespace moldau::coordinator {
namespace {

TEST(ConsumerRecords, HashIsXxh3) {
    const auto hash = [](std::size_t size) {
        Bytes bytes(size);
        for (std::size_t i = 0; i < size; ++i) bytes[i] = static_cast<std::uint8_t>(i * 7 + 1);
        return xxh3(bytes);
    };
    // Computed by the library that Apache Kafka uses.
    EXPECT_EQ(hash(0), 0x2d06800538d394c2U);
    EXPECT_EQ(hash(3), 0x5c83885a0fb5d516U);
    EXPECT_EQ(hash(8), 0x96cc97a6768fd7a9U);
    EXPECT_EQ(hash(16), 0x913bd4a8038027a7U);
    EXPECT_EQ(hash(128), 0xc4399c7829d0628fU);
    EXPECT_EQ(hash(240), 0x3c0bb96864e543a1U);
    EXPECT_EQ(hash(241), 0xbff7215089202d8fU);
    EXPECT_EQ(hash(1025), 0xc856c953bbdbc807U);
    EXPECT_EQ(hash(5000), 0x882162ebfafc2c3fU);
}

/// The state that a log leads to must not depend on which superseded records compaction has removed already.
TEST(ConsumerRecords, CompactedLogLeadsToTheSameState) {
    ConsumerWorld world;
    Consumer a{.id = "a"};
    Consumer b{.id = "b"};
    Consumer c{.id = "c", .instance = "i"};
    world.settle({&a, &b});
    world.settle({&a, &b, &c});
    world.leave(b);
    world.settle({&a, &c});
    world.leave(c, -2);
    c.id = "d";
    world.settle({&a, &c});
    const auto before = world.describe_consumers();
    std::vector<Record> compacted;
    for (auto at = world.log.begin(); at != world.log.end(); ++at) {
        const bool is_superseded =
            std::any_of(at + 1, world.log.end(), [&](const Record& later) { return later.key == at->key; });
        if (!is_superseded) compacted.push_back(*at);
    }
    ASSERT_LT(compacted.size(), world.log.size());
    world.log = compacted;
    world.restart();
    EXPECT_EQ(world.describe_consumers(), before);
    std::erase_if(world.log, [](const Record& record) { return !record.value; });
    world.restart();
    EXPECT_EQ(world.describe_consumers(), before);
    world.settle({&a, &c});
    EXPECT_EQ(a.partitions().size() + c.partitions().size(), 4U);
}

}  // namespace
}  // namespace moldau::coordinator
