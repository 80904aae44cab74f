#include <cstdlib>
#include <fcntl.h>
#include <filesystem>
#include <random>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <fmt/format.h>

#include <moldau/posix/locked_directory.h>

#include "system_error.h"

namespace moldau::posix {
namespace {

constexpr std::size_t random_name_digits = 20;

std::filesystem::path temporary_root() {
    const char* chosen = std::getenv("TMPDIR");
    std::error_code ignored;
    return std::filesystem::absolute(chosen != nullptr && *chosen != '\0' ? chosen : "/tmp", ignored);
}

Result<Descriptor> lock_directory(const std::string& path) {
    Descriptor directory(::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (directory.get() < 0) return system_failure(errno, "open", path);
    if (::flock(directory.get(), LOCK_EX | LOCK_NB) == 0) return directory;
    if (errno == EWOULDBLOCK) return fail(Errc::would_block, path + " is locked by another process");
    return system_failure(errno, "lock", path);
}

}  // namespace

Result<LockedDirectory> LockedDirectory::lock(const std::string& path) {
    std::error_code error;
    std::filesystem::create_directories(path, error);
    std::string full = error ? "" : std::filesystem::canonical(path, error).string();
    if (error) return system_failure(error.value(), "create", path);
    MOLDAU_TRY(directory, lock_directory(full));
    return LockedDirectory(std::move(directory), std::move(full));
}

Result<LockedDirectory> LockedDirectory::create_temporary(std::string_view prefix) {
    std::random_device random;
    while (true) {
        std::string name(prefix);
        for (std::size_t i = 0; i < random_name_digits; ++i) name += fmt::format("{:x}", random() % 16);
        std::string path = (temporary_root() / name).string();
        if (::mkdir(path.c_str(), S_IRWXU) != 0) return system_failure(errno, "create", path);
        // Until it is locked, another process may take it for abandoned, and remove it.
        Result<Descriptor> directory = lock_directory(path);
        if (directory && ::access(path.c_str(), F_OK) == 0)
            return LockedDirectory(std::move(*directory), std::move(path));
        if (directory || directory.error().code == Errc::would_block || directory.error().code == Errc::not_found)
            continue;
        ::rmdir(path.c_str());
        return std::unexpected(std::move(directory).error());
    }
}

bool is_temporary_name(std::string_view name, std::string_view prefix) {
    return name.starts_with(prefix) && name.size() == prefix.size() + random_name_digits &&
           name.find_first_not_of("0123456789abcdef", prefix.size()) == std::string_view::npos;
}

std::vector<std::string> list_temporary_directories(std::string_view prefix) {
    std::vector<std::string> paths;
    std::error_code error;
    for (std::filesystem::directory_iterator entry(temporary_root(), error), end; !error && entry != end;
         entry.increment(error)) {
        struct stat status{};
        if (is_temporary_name(entry->path().filename().string(), prefix) &&
            ::lstat(entry->path().c_str(), &status) == 0 && S_ISDIR(status.st_mode) && status.st_uid == ::geteuid())
            paths.push_back(entry->path().string());
    }
    return paths;
}

void remove_abandoned_directories(std::string_view prefix) {
    for (const std::string& path : list_temporary_directories(prefix)) {
        std::error_code ignored;  // The next call tries again.
        if (const Result<Descriptor> held = lock_directory(path)) std::filesystem::remove_all(path, ignored);
    }
}

}  // namespace moldau::posix
