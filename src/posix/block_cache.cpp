#include "block_cache.h"

#include <cstdlib>
#include <new>
#include <utility>

namespace moldau::posix {
namespace {

constinit thread_local BlockCache* cache_of_thread = nullptr;

}  // namespace

BlockCache::BlockCache() {
    if (std::getenv("MOLDAU_NO_BLOCK_CACHE") == nullptr) cache_of_thread = this;
}

BlockCache::~BlockCache() {
    cache_of_thread = nullptr;
    for (List& list : lists_)
        while (list.first != nullptr) std::free(std::exchange(list.first, list.first->next));
}

void* BlockCache::take(std::size_t size) noexcept {
    if (size > largest_bytes) return nullptr;
    List& list = lists_[class_of(size)];
    if (list.first == nullptr) return nullptr;
    list.bytes -= rounded(size);
    bytes_ -= rounded(size);
    return std::exchange(list.first, list.first->next);
}

bool BlockCache::keep(void* block, std::size_t size) noexcept {
    if (size > largest_bytes || block == nullptr) return false;
    List& list = lists_[class_of(size)];
    if (list.bytes >= max_bytes_of_class || bytes_ >= max_bytes) return false;
    list.bytes += rounded(size);
    bytes_ += rounded(size);
    list.first = new (block) Block{list.first};
    return true;
}

}  // namespace moldau::posix

#if !__has_feature(address_sanitizer) && !__has_feature(thread_sanitizer)

void* operator new(std::size_t size) {
    using namespace moldau::posix;
    void* block = cache_of_thread != nullptr ? cache_of_thread->take(size) : nullptr;
    if (block == nullptr) block = std::malloc(BlockCache::rounded(size));
    if (block == nullptr) throw std::bad_alloc();
    return block;
}

void operator delete(void* block, std::size_t size) noexcept {
    using namespace moldau::posix;
    if (cache_of_thread == nullptr || !cache_of_thread->keep(block, size)) std::free(block);
}

void operator delete(void* block) noexcept {
    std::free(block);
}

#endif
