#include "xxh3.h"

#define XXH_INLINE_ALL
#include <xxhash.h>

namespace moldau::coordinator {

std::uint64_t xxh3(ByteView input) {
    return XXH3_64bits(input.data(), input.size());
}

}  // namespace moldau::coordinator
