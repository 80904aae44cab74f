#include "directory_store.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include <moldau/security/crypto.h>

namespace moldau::objects {
namespace {

constexpr std::string_view unfinished_suffix = ".moldau-tmp";

Result<> read_exactly(const runtime::File& file, MutableBytes into, std::uint64_t position) {
    MOLDAU_TRY(count, file.read_at(into, position));
    if (count != into.size()) return fail(Errc::io, "an object became shorter while it was read");
    return {};
}

}  // namespace

Result<> DirectoryStore::check_root() {
    MOLDAU_TRY(is_there, disk_.exists(root_));
    if (is_there) return {};
    return fail(Errc::invalid, fmt::format("{} does not exist; create or mount it, or correct storage.root", root_));
}

Result<std::string> DirectoryStore::path_of(const std::string& key) {
    const std::string enclosed = "/" + key + "/";
    if (enclosed.contains("//") || enclosed.contains("/./") || enclosed.contains("/../") || key.contains('\0'))
        return fail(Errc::invalid, fmt::format("the key '{}' names no file below {}; correct key.prefix", key, root_));
    MOLDAU_CHECK(check_root());
    return runtime::join_path(root_, key);
}

Result<> DirectoryStore::write_file(const std::string& path, const Content& content) {
    MOLDAU_TRY(file, disk_.open(path, runtime::OpenMode::create_new));
    MOLDAU_CHECK(content.for_each_piece(
        [&file](ByteView piece, std::uint64_t position) { return file->write_at(std::array{piece}, position); }));
    return file->sync();
}

Result<> DirectoryStore::put(const std::string& key, const Content& content) {
    MOLDAU_TRY(path, path_of(key));
    MOLDAU_CHECK(disk_.create_directories(runtime::parent_path(path)));
    const std::string unfinished = fmt::format("{}.{:.8}{}", path, security::random_text(), unfinished_suffix);
    Result<> written = write_file(unfinished, content);
    if (written) written = disk_.rename(unfinished, path);
    if (!written) {
        static_cast<void>(disk_.remove(unfinished));
        return written;
    }
    // Any folder on the way may be new.
    for (auto folders = std::ranges::count(key, '/') + 1; folders > 0; --folders) {
        path = runtime::parent_path(path);
        MOLDAU_CHECK(disk_.sync_directory(path));
    }
    return {};
}

Result<Bytes> DirectoryStore::get(const std::string& key, ByteRange range) {
    MOLDAU_TRY(path, path_of(key));
    MOLDAU_TRY(file, disk_.open(path, runtime::OpenMode::read));
    MOLDAU_TRY(size, file->size());
    Bytes bytes(std::min<std::uint64_t>(range.size_bytes, size - std::min(size, range.position)));
    MOLDAU_CHECK(read_exactly(*file, bytes, range.position));
    return bytes;
}

Result<> DirectoryStore::copy(const std::string& from, const std::string& to) {
    MOLDAU_TRY(path, path_of(from));
    MOLDAU_TRY(file, disk_.open(path, runtime::OpenMode::read));
    MOLDAU_TRY(size, file->size());
    return put(to, {size, [&file](MutableBytes into, std::uint64_t at) { return read_exactly(*file, into, at); }});
}

Result<> DirectoryStore::remove(const std::string& key) {
    MOLDAU_TRY(path, path_of(key));
    if (Result<> removed = disk_.remove(path); !removed)
        return removed.error().code == Errc::not_found ? Result<>() : removed;
    path = runtime::parent_path(path);
    // Only an empty folder can be removed.
    for (auto folders = std::ranges::count(key, '/'); folders > 0 && disk_.remove(path); --folders)
        path = runtime::parent_path(path);
    const Result<> synced = disk_.sync_directory(path);
    return !synced && synced.error().code == Errc::not_found ? Result<>() : synced;
}

Result<> DirectoryStore::list(const std::string& prefix, const std::function<void(ObjectEntry)>& visit) {
    MOLDAU_CHECK(check_root());
    return list_folder("", prefix, [&visit](ObjectEntry entry, Timestamp /*modified_at*/) {
        if (!entry.key.ends_with(unfinished_suffix)) visit(std::move(entry));
    });
}

Result<> DirectoryStore::list_temporary(const std::string& prefix,
                                        const std::function<void(ObjectEntry, Timestamp)>& visit) {
    MOLDAU_CHECK(check_root());
    return list_folder("", prefix, [&visit](ObjectEntry entry, Timestamp modified_at) {
        if (entry.key.ends_with(unfinished_suffix)) visit(std::move(entry), modified_at);
    });
}

Result<> DirectoryStore::list_folder(const std::string& folder, const std::string& prefix,
                                     const std::function<void(ObjectEntry, Timestamp)>& visit) {
    if (is_cancelled_) return fail(Errc::closed, "the listing is cancelled");
    const auto entries =
        disk_.list(folder.empty() ? root_ : runtime::join_path(root_, folder.substr(0, folder.size() - 1)));
    if (!entries && entries.error().code == Errc::not_found && !folder.empty()) return {};
    if (!entries) return std::unexpected(entries.error());
    for (const runtime::DirectoryEntry& entry : *entries) {
        std::string key = folder + entry.name;
        if (!entry.is_directory) {
            if (key.starts_with(prefix)) visit({std::move(key), entry.size}, entry.modified_at);
        } else if (key != "lost+found" && (key.starts_with(prefix) || prefix.starts_with(key + "/"))) {
            MOLDAU_CHECK(list_folder(key + "/", prefix, visit));
        }
    }
    return {};
}

}  // namespace moldau::objects
