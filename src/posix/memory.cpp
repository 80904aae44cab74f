#include <malloc.h>

#include <moldau/posix/memory.h>

namespace moldau::posix {

void give_memory_back() {
    constexpr int large_bytes = 4 << 20;
    ::mallopt(M_MMAP_THRESHOLD, large_bytes);
    ::mallopt(M_TRIM_THRESHOLD, 2 * large_bytes);
    // Small blocks would wait in lists that one later malloc merges: 0.3 s after a large image was freed.
    ::mallopt(M_MXFAST, 0);
}

}  // namespace moldau::posix
