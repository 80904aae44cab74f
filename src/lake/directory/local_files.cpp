#include "local_files.h"

#include <fmt/format.h>

#include <moldau/lake/directory_catalog.h>

namespace moldau::lake {
namespace {

class LocalFiles final : public Files {
 public:
    LocalFiles(runtime::Disk& disk, std::string root) : disk_(disk), root_(std::move(root)) {}

    Result<> put(const std::string& location, ByteView content) override {
        MOLDAU_TRY(path, path_of(location));
        MOLDAU_CHECK(create_directories_durably(disk_, root_, runtime::parent_path(path)));
        Result<> written = runtime::write_atomically(disk_, path, content);
        if (!written) static_cast<void>(disk_.remove(path + ".tmp"));
        return written;
    }

    Result<Bytes> get(const std::string& location) override {
        MOLDAU_TRY(path, path_of(location));
        return runtime::read_whole(disk_, path);
    }

    // Not synced: a file that returns after a crash is only an orphan.
    Result<> remove(const std::string& location) override {
        MOLDAU_TRY(path, path_of(location));
        const Result<> removed = disk_.remove(path);
        return !removed && removed.error().code == Errc::not_found ? Result<>() : removed;
    }

 private:
    Result<std::string> path_of(const std::string& location) {
        MOLDAU_CHECK(check_root(disk_, root_));
        const std::optional<std::string> path = local_path(location);
        if (!path || *path == root_ || !path->starts_with(runtime::join_path(root_, "")))
            return fail(Errc::denied, fmt::format("{:?} is no file below {}; keep the table's files there, or correct "
                                                  "moldau.tables.location",
                                                  location, root_));
        return *path;
    }

    runtime::Disk& disk_;
    std::string root_;
};

}  // namespace

std::optional<std::string> local_path(std::string_view location) {
    if (location.starts_with("file:")) location.remove_prefix(location.starts_with("file://") ? 7 : 5);
    if (!location.starts_with('/') || location.contains('\0')) return std::nullopt;
    std::string path;
    for (const char c : location)
        if (c != '/' || !path.ends_with('/')) path += c;
    if ((path + "/").contains("/./") || (path + "/").contains("/../")) return std::nullopt;
    if (path.size() > 1 && path.ends_with('/')) path.pop_back();
    return path;
}

Result<> check_root(runtime::Disk& disk, const std::string& root) {
    if (local_path(root) != root)
        return fail(Errc::invalid,
                    fmt::format("{:?} cannot hold tables; name an absolute path without . and ..", root));
    MOLDAU_TRY(is_there, disk.exists(root));
    if (is_there) return {};
    return fail(Errc::invalid, fmt::format("the directory of tables {} does not exist; create or mount it", root));
}

Result<> create_directories_durably(runtime::Disk& disk, const std::string& root, const std::string& directory) {
    MOLDAU_CHECK(disk.create_directories(directory));
    // Also if they exist, because another process may have created them and crashed.
    for (std::string path = directory; path.size() > root.size();) {
        path = runtime::parent_path(path);
        MOLDAU_CHECK(disk.sync_directory(path));
    }
    return {};
}

std::shared_ptr<Files> local_files(runtime::Disk& disk, std::string root) {
    return std::make_shared<LocalFiles>(disk, local_path(root).value_or(root));
}

}  // namespace moldau::lake
