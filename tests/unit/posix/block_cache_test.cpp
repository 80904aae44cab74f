#include "../../../src/posix/block_cache.h"

#include <algorithm>
#include <cstdlib>

#include <gtest/gtest.h>

namespace moldau::posix {
namespace {

TEST(BlockCache, ABlockServesOnlySizesThatFitIntoIt) {
    for (std::size_t size = 0; size <= BlockCache::largest_bytes; ++size) {
        BlockCache cache;
        const std::size_t room = BlockCache::rounded(size);
        ASSERT_GE(room, std::max(size, sizeof(void*)));
        void* const block = std::malloc(room);
        ASSERT_TRUE(cache.keep(block, size));
        EXPECT_EQ(cache.take(room + 1), nullptr) << size;
        EXPECT_EQ(cache.take(room), block) << size;
        EXPECT_EQ(cache.take(room), nullptr) << size;
        std::free(block);
    }
}

TEST(BlockCache, KeepsABoundedAmountOfEachSize) {
    constexpr std::size_t size = BlockCache::rounded(500);
    BlockCache cache;
    std::size_t kept = 0;
    for (int i = 0; i < 1000; ++i) {
        void* const block = std::malloc(size);
        if (cache.keep(block, size)) {
            kept += size;
        } else {
            std::free(block);
        }
    }
    EXPECT_GE(kept, BlockCache::max_bytes_of_class);
    EXPECT_LT(kept, BlockCache::max_bytes_of_class + size);
    EXPECT_FALSE(cache.keep(&kept, BlockCache::largest_bytes + 1));
}

}  // namespace
}  // namespace moldau::posix
