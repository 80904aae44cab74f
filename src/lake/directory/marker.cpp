#include <fmt/format.h>

#include <moldau/config/config_def.h>
#include <moldau/lake/directory_catalog.h>
#include <moldau/lake/marker.h>
#include <moldau/runtime/disk.h>
#include <moldau/runtime/guarded.h>

#include "local_files.h"

namespace moldau::lake {
namespace {

constexpr std::string_view marker_file = ".moldau-tables";

Result<std::string> read_marker(runtime::Disk& disk, const std::string& path) {
    constexpr std::uint64_t max_marker_bytes = 100;
    MOLDAU_TRY(content, runtime::read_whole(disk, path, max_marker_bytes));
    if (const auto marker = Uuid::parse(trimmed(text_of(content)))) return marker->to_string();
    return fail(Errc::invalid, fmt::format("{} is damaged; remove it, and restart all brokers that use it", path));
}

struct MarkedDirectory {
    runtime::Disk& disk;
    std::string path;
    std::string marker;

    Result<> check() const {
        const Result<std::string> found = read_marker(disk, runtime::join_path(path, marker_file));
        if (found == marker) return {};
        if (!found && found.error().code != Errc::not_found) return std::unexpected(found.error());
        return fail(
            Errc::invalid,
            fmt::format("{} is not the directory that the broker had at its start, because its file {} {}", path,
                        marker_file,
                        found ? "differs; restart the broker if it started before the mount, or else mount it again"
                              : "is missing; mount it again"));
    }

    template <class Call>
    auto between_checks(Call call) const -> decltype(call()) {
        MOLDAU_CHECK(check());
        auto result = call();
        MOLDAU_CHECK(check());
        return result;
    }
};

class MarkedFiles final : public Files {
 public:
    MarkedFiles(std::shared_ptr<Files> files, MarkedDirectory directory)
        : files_(std::move(files)), directory_(std::move(directory)) {}

    Result<> put(const std::string& location, ByteView content) override {
        return directory_.between_checks([&] { return files_->put(location, content); });
    }
    Result<Bytes> get(const std::string& location) override {
        return directory_.between_checks([&] { return files_->get(location); });
    }
    Result<> remove(const std::string& location) override {
        return directory_.between_checks([&] { return files_->remove(location); });
    }

 private:
    std::shared_ptr<Files> files_;
    MarkedDirectory directory_;
};

/// Reads or creates the marker at the first access that finds the directory.
class FilesMarkedOnUse final : public Files {
 public:
    FilesMarkedOnUse(runtime::Disk& disk, std::string root, const Uuid& new_marker)
        : disk_(disk), root_(std::move(root)), new_marker_(new_marker) {}

    Result<> put(const std::string& location, ByteView content) override {
        MOLDAU_TRY(files, marked());
        return files->put(location, content);
    }
    Result<Bytes> get(const std::string& location) override {
        MOLDAU_TRY(files, marked());
        return files->get(location);
    }
    Result<> remove(const std::string& location) override {
        MOLDAU_TRY(files, marked());
        return files->remove(location);
    }

 private:
    Result<std::shared_ptr<Files>> marked() {
        return marked_.with([this](std::shared_ptr<Files>& files) -> Result<std::shared_ptr<Files>> {
            if (files) return files;
            MOLDAU_CHECK(check_root(disk_, root_));
            MOLDAU_TRY(marker, mark_directory(disk_, root_, new_marker_));
            files = std::make_shared<MarkedFiles>(local_files(disk_, root_),
                                                  MarkedDirectory{disk_, root_, std::move(marker)});
            return files;
        });
    }

    runtime::Disk& disk_;
    std::string root_;
    Uuid new_marker_;
    runtime::Guarded<std::shared_ptr<Files>> marked_;
};

class MarkedCatalog final : public Catalog {
 public:
    MarkedCatalog(std::unique_ptr<Catalog> catalog, MarkedDirectory directory)
        : catalog_(std::move(catalog)), directory_(std::move(directory)) {}

    std::string name() const override { return catalog_->name(); }

    Result<LoadedTable> load(const std::string& table) override {
        return with_marked_files(directory_.between_checks([&] { return catalog_->load(table); }));
    }
    Result<LoadedTable> create(const std::string& table, const std::string& request) override {
        return with_marked_files(directory_.between_checks([&] { return catalog_->create(table, request); }));
    }
    Result<std::string> commit(const std::string& table, const std::string& request) override {
        return directory_.between_checks([&] { return catalog_->commit(table, request); });
    }
    void cancel() override { catalog_->cancel(); }

 private:
    Result<LoadedTable> with_marked_files(Result<LoadedTable> table) const {
        if (table) table->files = std::make_shared<MarkedFiles>(std::move(table->files), directory_);
        return table;
    }

    std::unique_ptr<Catalog> catalog_;
    MarkedDirectory directory_;
};

}  // namespace

Result<std::string> mark_directory(runtime::Disk& disk, const std::string& directory, const Uuid& new_marker) {
    const std::string path = runtime::join_path(directory, marker_file);
    MOLDAU_TRY(is_marked, disk.exists(path));
    if (!is_marked) {
        const std::string draft = fmt::format("{}.{}", path, new_marker);
        MOLDAU_CHECK(disk.create_directories(directory));
        MOLDAU_CHECK(disk.sync_directory(runtime::parent_path(directory)));
        MOLDAU_CHECK(runtime::replace_file(disk, draft, bytes_of(new_marker.to_string() + "\n")));
        if (const Result<> renamed = disk.rename_exclusively(draft, path); !renamed) {
            static_cast<void>(disk.remove(draft));
            if (renamed.error().code != Errc::exists) return std::unexpected(renamed.error());
        }
        MOLDAU_CHECK(disk.sync_directory(directory));
    }
    return read_marker(disk, path);
}

std::unique_ptr<Catalog> require_marker(std::unique_ptr<Catalog> catalog, runtime::Disk& disk, std::string directory,
                                        std::string marker) {
    return std::make_unique<MarkedCatalog>(std::move(catalog),
                                           MarkedDirectory{disk, std::move(directory), std::move(marker)});
}

std::shared_ptr<Files> marked_local_files(runtime::Disk& disk, const std::string& root, const Uuid& new_marker) {
    return std::make_shared<FilesMarkedOnUse>(disk, local_path(root).value_or(root), new_marker);
}

}  // namespace moldau::lake
