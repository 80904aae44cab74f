#include <algorithm>
#include <utility>

#include <moldau/storage/dry_run_disk.h>

namespace moldau::storage {

/// The first bytes of a real file, zeros up to the size, and the writes over both.
struct DryRunDisk::Content {
    struct Write {
        std::uint64_t position;
        Bytes bytes;
    };

    std::string real_path{};  ///< empty for a new file
    std::uint64_t real_bytes = 0;
    std::uint64_t size_bytes = 0;
    std::vector<Write> writes{};  ///< oldest first
};

class DryRunDisk::File final : public runtime::File {
 public:
    File(DryRunDisk& disk, std::shared_ptr<Content> content, std::unique_ptr<runtime::File> real)
        : disk_(disk), content_(std::move(content)), real_(std::move(real)) {}

    Result<> write_at(std::span<const ByteView> parts, std::uint64_t position) override {
        Bytes bytes;
        for (const ByteView part : parts) bytes.insert(bytes.end(), part.begin(), part.end());
        Bytes present(bytes.size());
        MOLDAU_TRY(count, read_at(present, position));
        if (count == bytes.size() && present == bytes) return {};
        resize(std::max<std::uint64_t>(content_->size_bytes, position + bytes.size()));
        content_->writes.push_back({position, std::move(bytes)});
        return {};
    }

    Result<std::size_t> read_at(MutableBytes into, std::uint64_t position) const override {
        if (position >= content_->size_bytes) return std::size_t{0};
        into = into.first(std::min<std::uint64_t>(into.size(), content_->size_bytes - position));
        std::ranges::fill(into, 0);
        if (position < content_->real_bytes)
            MOLDAU_CHECK(real_->read_at(
                into.first(std::min<std::uint64_t>(into.size(), content_->real_bytes - position)), position));
        for (const Content::Write& write : content_->writes) {
            const std::uint64_t begin = std::max(position, write.position);
            const std::uint64_t end = std::min(position + into.size(), write.position + write.bytes.size());
            if (begin < end) std::copy_n(&write.bytes[begin - write.position], end - begin, &into[begin - position]);
        }
        return into.size();
    }

    Result<std::size_t> try_read_at(MutableBytes into, std::uint64_t position) const override {
        return read_at(into, position);
    }

    Result<> truncate(std::uint64_t size) override {
        content_->real_bytes = std::min(content_->real_bytes, size);
        std::erase_if(content_->writes, [size](const Content::Write& write) { return write.position >= size; });
        for (Content::Write& write : content_->writes)
            write.bytes.resize(std::min<std::uint64_t>(write.bytes.size(), size - write.position));
        resize(size);
        return {};
    }

    Result<std::uint64_t> size() const override { return content_->size_bytes; }
    Result<> sync() override { return {}; }
    void async_sync(runtime::Shard& home, runtime::Handler<Result<>> handler) override {
        home.post([handler = std::move(handler)]() mutable { std::move(handler)(Result<>()); });
    }
    void write_back(std::uint64_t, std::uint64_t) override {}

 private:
    void resize(std::uint64_t size) {
        disk_.added_bytes_ += static_cast<std::int64_t>(size) - static_cast<std::int64_t>(content_->size_bytes);
        content_->size_bytes = size;
    }

    DryRunDisk& disk_;
    std::shared_ptr<Content> content_;
    std::unique_ptr<runtime::File> real_;  ///< never written
};

Result<std::shared_ptr<DryRunDisk::Content>> DryRunDisk::find(const std::string& path) {
    if (const auto known = files_.find(path); known != files_.end()) {
        if (known->second == nullptr) return fail(Errc::not_found, path + " was removed");
        return known->second;
    }
    MOLDAU_TRY(file, real_.open(path, runtime::OpenMode::read));
    MOLDAU_TRY(size, file->size());
    return files_[path] = std::make_shared<Content>(Content{.real_path = path, .real_bytes = size, .size_bytes = size});
}

Result<std::unique_ptr<runtime::File>> DryRunDisk::open(const std::string& path, runtime::OpenMode mode) {
    using runtime::OpenMode;
    auto content = find(path);
    if (content && mode == OpenMode::create_new) return fail(Errc::exists, path + " exists");
    const bool may_create = mode == OpenMode::create || mode == OpenMode::create_new;
    if (!content && content.error().code == Errc::not_found && may_create &&
        exists(runtime::parent_path(path)).value_or(false))
        content = files_[path] = std::make_shared<Content>();
    if (!content) return std::unexpected(std::move(content).error());
    std::unique_ptr<runtime::File> real;
    if (const std::string& real_path = (*content)->real_path; !real_path.empty()) {
        MOLDAU_TRY(opened, real_.open(real_path, mode == OpenMode::read ? mode : OpenMode::read_write));
        real = std::move(opened);
    }
    return std::make_unique<File>(*this, *std::move(content), std::move(real));
}

Result<std::vector<runtime::DirectoryEntry>> DryRunDisk::list(const std::string& directory) {
    std::map<std::string, runtime::DirectoryEntry> entries;
    if (!new_directories_.contains(directory)) {
        MOLDAU_TRY(real_entries, real_.list(directory));
        for (const runtime::DirectoryEntry& entry : real_entries) entries.emplace(entry.name, entry);
    }
    const std::string prefix = runtime::join_path(directory, "");
    for (auto file = files_.lower_bound(prefix); file != files_.end() && file->first.starts_with(prefix); ++file) {
        const std::string name = file->first.substr(prefix.size());
        if (name.contains('/')) continue;
        if (file->second == nullptr) {
            entries.erase(name);
        } else {
            entries.try_emplace(name, runtime::DirectoryEntry{name, false, 0}).first->second.size =
                file->second->size_bytes;
        }
    }
    for (const std::string& path : new_directories_)
        if (const std::string name = path.substr(path.rfind('/') + 1); path == prefix + name)
            entries.emplace(name, runtime::DirectoryEntry{name, true, 0});
    std::vector<runtime::DirectoryEntry> sorted;
    for (auto& [name, entry] : entries) sorted.push_back(std::move(entry));
    return sorted;
}

Result<bool> DryRunDisk::exists(const std::string& path) {
    if (const auto known = files_.find(path); known != files_.end()) return known->second != nullptr;
    if (new_directories_.contains(path)) return true;
    return real_.exists(path);
}

Result<> DryRunDisk::create_directories(const std::string& path) {
    MOLDAU_TRY(is_there, exists(path));
    if (is_there || !new_directories_.insert(path).second) return {};
    return create_directories(runtime::parent_path(path));
}

Result<> DryRunDisk::rename(const std::string& from, const std::string& to) {
    MOLDAU_TRY(content, find(from));
    files_[from] = nullptr;
    files_[to] = std::move(content);
    return {};
}

Result<> DryRunDisk::remove(const std::string& path) {
    MOLDAU_TRY(content, find(path));
    added_bytes_ -= static_cast<std::int64_t>(content->size_bytes);
    files_[path] = nullptr;
    return {};
}

Result<runtime::DiskSpace> DryRunDisk::space(const std::string& directory) {
    MOLDAU_TRY(measured, real_.space(directory));
    const auto free_bytes = static_cast<std::int64_t>(std::min<std::uint64_t>(measured.free_bytes, INT64_MAX / 2));
    measured.free_bytes = static_cast<std::uint64_t>(std::max<std::int64_t>(free_bytes - added_bytes_, 0));
    return measured;
}

Result<std::unique_ptr<runtime::DirectoryLock>> DryRunDisk::lock(const std::string&) {
    return std::make_unique<runtime::DirectoryLock>();
}

}  // namespace moldau::storage
