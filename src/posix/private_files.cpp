#include <cstdio>
#include <fcntl.h>
#include <filesystem>
#include <sys/stat.h>
#include <unistd.h>

#include <fmt/format.h>

#include <moldau/posix/private_files.h>

#include "system_error.h"

namespace moldau::posix {
namespace {

using StdioFile = std::unique_ptr<std::FILE, int (*)(std::FILE*)>;

StdioFile open_stdio(const std::string& path, int flags, mode_t mode, const char* stdio_mode) {
    const int descriptor = ::open(path.c_str(), flags | O_CLOEXEC, mode);
    return {descriptor < 0 ? nullptr : ::fdopen(descriptor, stdio_mode), std::fclose};
}

/// Returns false if `path` is not this user's alone.
bool hide_if_owned(const std::string& path) {
    struct stat status{};
    if (::stat(path.c_str(), &status) != 0 || status.st_uid != ::geteuid() || (status.st_mode & S_ISVTX) != 0)
        return false;
    if ((status.st_mode & S_IRWXO) != 0) ::chmod(path.c_str(), status.st_mode & ALLPERMS & ~S_IRWXO);
    return true;
}

}  // namespace

void hide_from_others(const std::string& directory) {
    if (hide_if_owned(directory)) return;
    std::error_code error;
    for (std::filesystem::directory_iterator entry(directory, error), end; entry != end; entry.increment(error))
        if (!entry->is_symlink(error)) hide_if_owned(entry->path().string());
}

Result<> write_private(runtime::Disk& disk, const std::string& path, ByteView content) {
    // write_atomically() writes into this file, which keeps its mode.
    const std::string draft = path + ".tmp";
    ::unlink(draft.c_str());
    if (!open_stdio(draft, O_WRONLY | O_CREAT | O_EXCL, S_IRUSR | S_IWUSR, "w"))
        return system_failure(errno, "create", path);
    return runtime::write_atomically(disk, path, content);
}

Result<> append_private(const std::string& path, ByteView content) {
    const StdioFile file = open_stdio(path, O_WRONLY | O_CREAT | O_APPEND, S_IRUSR | S_IWUSR | S_IRGRP, "a");
    if (!file) return system_failure(errno, "open", path);
    if (content.empty()) return {};
    if (std::fwrite(content.data(), 1, content.size(), file.get()) != content.size() || std::fflush(file.get()) != 0)
        return system_failure(errno, "write to", path);
    return {};
}

Result<> append_secret(const std::string& path, ByteView content) {
    const StdioFile file = open_stdio(path, O_WRONLY | O_CREAT | O_APPEND, S_IRUSR | S_IWUSR, "a");
    if (!file) return system_failure(errno, "open", path);
    const int descriptor = ::fileno(file.get());
    if (::fchmod(descriptor, S_IRUSR | S_IWUSR) != 0) return system_failure(errno, "chmod", path);
    const ssize_t written = ::write(descriptor, content.data(), content.size());
    if (written != std::ssize(content)) return system_failure(written < 0 ? errno : ENOSPC, "write to", path);
    if (::fsync(descriptor) != 0) return system_failure(errno, "sync", path);
    return {};
}

Result<std::string> read_small_file(const std::string& path, std::size_t max_bytes) {
    const StdioFile file = open_stdio(path, O_RDONLY, 0, "r");
    if (!file) return system_failure(errno, "open", path);
    std::string content;
    std::array<char, 16 * 1024> buffer{};
    while (const std::size_t count = std::fread(buffer.data(), 1, buffer.size(), file.get())) {
        content.append(buffer.data(), count);
        if (content.size() > max_bytes)
            return fail(Errc::invalid, fmt::format("{} has more than {} bytes", path, max_bytes));
    }
    if (std::ferror(file.get()) != 0) return system_failure(errno, "read", path);
    return content;
}

std::optional<std::string> ask_secret(const std::string& prompt) {
    const char* answer = ::getpass(prompt.c_str());
    return answer == nullptr ? std::nullopt : std::optional<std::string>(answer);
}

}  // namespace moldau::posix
