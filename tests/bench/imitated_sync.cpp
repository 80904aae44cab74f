// Preloaded into a broker, it replaces each sync by a sleep, so that a result does not depend on this machine's disk.
// JOURNAL_SYNC_US and OTHER_SYNC_US set the times. Nothing becomes durable.

#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <string>
#include <sys/prctl.h>
#include <thread>

namespace {

std::chrono::microseconds time_in(const char* variable) {
    const char* text = std::getenv(variable);  // NOLINT(concurrency-mt-unsafe): nothing changes the environment.
    return std::chrono::microseconds(text == nullptr ? 0 : std::stoi(text));
}

int imitate_sync(int descriptor) {
    const auto begin = std::chrono::steady_clock::now();
    const std::string name = std::filesystem::read_symlink("/proc/self/fd/" + std::to_string(descriptor)).filename();
    ::prctl(PR_SET_TIMERSLACK, 1);
    std::this_thread::sleep_until(begin + time_in(name.contains("journal") ? "JOURNAL_SYNC_US" : "OTHER_SYNC_US"));
    return 0;
}

}  // namespace

// NOLINTBEGIN(readability-inconsistent-declaration-parameter-name)
extern "C" int fsync(int descriptor) {
    return imitate_sync(descriptor);
}

extern "C" int fdatasync(int descriptor) {
    return imitate_sync(descriptor);
}
// NOLINTEND(readability-inconsistent-declaration-parameter-name)
