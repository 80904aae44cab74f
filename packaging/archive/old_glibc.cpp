// Supplies what a static libstdc++ may take from glibc 2.36, so that the program also runs with 2.34.

#include <cstdint>
#include <cstdlib>
#include <unistd.h>

extern "C" std::uint32_t arc4random() noexcept {
    std::uint32_t number = 0;
    if (::getentropy(&number, sizeof number) != 0) std::abort();
    return number;
}
