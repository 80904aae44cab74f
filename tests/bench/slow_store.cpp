// Preloaded into a broker: opening an object below the directory SLOW_STORE takes 50 ms, like a request to a distant
// S3.

#include <chrono>
#include <cstdarg>
#include <cstdlib>
#include <dlfcn.h>
#include <string_view>
#include <sys/types.h>
#include <thread>

namespace {

int open_slowly(const char* path, int flags, std::va_list rest) {
    static const char* const root = std::getenv("SLOW_STORE");  // NOLINT(concurrency-mt-unsafe): nobody sets variables.
    // NOLINTNEXTLINE(*-reinterpret-cast)
    static const auto real = reinterpret_cast<int (*)(const char*, int, mode_t)>(dlsym(RTLD_NEXT, "open64"));
    const std::string_view name(path);
    // The syncs of directories would count a request twice.
    if (root != nullptr && name.starts_with(root) && name.substr(name.rfind('/')).contains('.'))
        std::this_thread::sleep_for(std::chrono::milliseconds(50));
    return real(path, flags, va_arg(rest, mode_t));
}

}  // namespace

// NOLINTBEGIN(*-vararg,cert-dcl50-cpp,modernize-avoid-variadic-functions): the signatures are libc's.
extern "C" int open(const char* path, int flags, ...) {
    std::va_list rest;
    va_start(rest, flags);
    const int descriptor = open_slowly(path, flags, rest);
    va_end(rest);
    return descriptor;
}

extern "C" int open64(const char* path, int flags, ...) __attribute__((alias("open")));
// NOLINTEND(*-vararg,cert-dcl50-cpp,modernize-avoid-variadic-functions)
