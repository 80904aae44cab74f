#pragma once
// Keeps the small blocks that a shard has deleted, for its next allocations.

#include <array>
#include <cstddef>

namespace moldau::posix {

/// A shard allocates for hundreds of requests and frees it all after one sync, but glibc caches only seven blocks of a
/// size. All blocks come from malloc, so any thread may delete them.
class BlockCache {
 public:
    /// Sizes follow those of glibc's blocks, so rounding up wastes nothing.
    static constexpr std::size_t step_bytes = 16, overhead_bytes = 8, classes = 258;
    static constexpr std::size_t largest_bytes = (classes - 1) * step_bytes + overhead_bytes;
    static constexpr std::size_t max_bytes_of_class = 128 << 10;
    static constexpr std::size_t max_bytes = 2 << 20;

    /// Serves `new` and `delete` of this thread while it exists. It does not under a sanitizer, or if the variable
    /// MOLDAU_NO_BLOCK_CACHE is set, because tools that count allocations would miss most of them.
    BlockCache();
    ~BlockCache();
    BlockCache(const BlockCache&) = delete;
    BlockCache& operator=(const BlockCache&) = delete;

    /// Returns the size with which a block for `size` must be allocated.
    static constexpr std::size_t rounded(std::size_t size) {
        return size > largest_bytes ? size : class_of(size) * step_bytes + overhead_bytes;
    }
    /// Returns null if it has no block of this size.
    void* take(std::size_t size) noexcept;
    /// Returns false if the caller has to free the block.
    bool keep(void* block, std::size_t size) noexcept;

 private:
    struct Block {
        Block* next;
    };
    struct List {
        Block* first = nullptr;
        std::size_t bytes = 0;
    };

    static constexpr std::size_t class_of(std::size_t size) { return (size + overhead_bytes - 1) / step_bytes; }

    std::array<List, classes> lists_{};
    std::size_t bytes_ = 0;  // of all lists
};

}  // namespace moldau::posix
