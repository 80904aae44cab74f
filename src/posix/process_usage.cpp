#include <dirent.h>
#include <fstream>
#include <sys/resource.h>
#include <unistd.h>

#include <moldau/posix/process_usage.h>

namespace moldau::posix {
namespace {

std::size_t count_open_files() {
    DIR* directory = ::opendir("/proc/self/fd");
    if (directory == nullptr) return 0;
    std::size_t count = 0;
    while (const dirent* entry = ::readdir(directory))
        if (entry->d_name[0] != '.') ++count;
    ::closedir(directory);
    return count - 1;  // without the directory itself
}

std::chrono::microseconds duration_of(const timeval& time) {
    return std::chrono::seconds(time.tv_sec) + std::chrono::microseconds(time.tv_usec);
}

}  // namespace

ProcessUsage process_usage() {
    ProcessUsage usage;
    rusage times{};
    if (::getrusage(RUSAGE_SELF, &times) == 0) {
        constexpr std::uint64_t block_bytes = 512;
        usage.cpu_time = duration_of(times.ru_utime) + duration_of(times.ru_stime);
        usage.disk_read_bytes = static_cast<std::uint64_t>(times.ru_inblock) * block_bytes;
        usage.disk_written_bytes = static_cast<std::uint64_t>(times.ru_oublock) * block_bytes;
    }
    const auto page_bytes = static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
    std::uint64_t total_pages = 0;
    std::uint64_t resident_pages = 0;
    std::ifstream("/proc/self/statm") >> total_pages >> resident_pages;
    usage.virtual_bytes = total_pages * page_bytes;
    usage.resident_bytes = resident_pages * page_bytes;
    usage.open_files = count_open_files();
    rlimit limit{};
    if (::getrlimit(RLIMIT_NOFILE, &limit) == 0) usage.max_open_files = limit.rlim_cur;
    return usage;
}

}  // namespace moldau::posix
