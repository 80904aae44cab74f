// Preloaded into a process, it adds a lead to the wall clock: the seconds in the eight bytes of the file that
// CLOCK_LEAD names. A test may change them at any time.

#include <atomic>
#include <cstdint>
#include <cstdlib>
#include <ctime>
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace {

const std::atomic<std::int64_t>* map_lead() {
    const char* path = std::getenv("CLOCK_LEAD");  // NOLINT(concurrency-mt-unsafe)
    const int file = path != nullptr ? open(path, O_RDONLY | O_CLOEXEC) : -1;
    void* lead = mmap(nullptr, sizeof(std::int64_t), PROT_READ, MAP_SHARED, file, 0);
    if (lead == MAP_FAILED) std::abort();
    close(file);
    return static_cast<const std::atomic<std::int64_t>*>(lead);
}

}  // namespace

// NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name)
extern "C" int clock_gettime(clockid_t clock, timespec* time) noexcept {
    static const std::atomic<std::int64_t>* const lead_s = map_lead();
    const auto result = static_cast<int>(syscall(SYS_clock_gettime, clock, time));
    if (result == 0 && (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE)) time->tv_sec += lead_s->load();
    return result;
}
