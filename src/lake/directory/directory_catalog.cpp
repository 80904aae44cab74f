// The highest vN.metadata.json of a table is its state. A commit writes a draft, checks that its base is still the
// highest, and renames the draft exclusively to the next number.
//
// Once old versions are deleted, their numbers are free again. A slow writer cannot take one, because each commit
// removes the drafts of lower numbers before it deletes a version. Other engines do not remove drafts, so a commit also
// succeeds only if its version is the highest after the rename.

#include <algorithm>
#include <array>

#include <fmt/format.h>

#include <moldau/base/number.h>
#include <moldau/base/utf8.h>
#include <moldau/iceberg/metadata_updates.h>
#include <moldau/iceberg/table_metadata.h>
#include <moldau/lake/directory_catalog.h>

#include "local_files.h"

namespace moldau::lake {
namespace {

constexpr std::string_view version_suffix = ".metadata.json";
constexpr std::string_view draft_suffix = ".draft";
constexpr std::string_view hint_name = "version-hint.text";
constexpr std::size_t max_name_bytes = 255;
constexpr std::uint64_t max_metadata_bytes = 256 << 20;

/// A file named vN and a suffix.
struct NumberedFile {
    std::int64_t number;
    std::string name;

    bool is_draft() const { return name.ends_with(draft_suffix); }
    bool is_compressed() const { return name.ends_with(".gz.metadata.json") || name.ends_with(".metadata.json.gz"); }
    bool is_version() const { return name.substr(name.find('.')) == version_suffix || is_compressed(); }
};

/// Returns null if there is none.
const NumberedFile* highest_version(const std::vector<NumberedFile>& files) {
    const auto found = std::find_if(files.rbegin(), files.rend(), [](const auto& file) { return file.is_version(); });
    return found == files.rend() ? nullptr : &*found;
}

/// The folder `metadata` of one table.
class Versions {
 public:
    struct Latest {
        std::int64_t number;
        std::string path;
        std::string metadata;
    };

    Versions(runtime::Disk& disk, const Surroundings& surroundings, const std::string& table_path)
        : disk_(disk), surroundings_(surroundings), path_(runtime::join_path(table_path, "metadata")) {}

    const std::string& path() const { return path_; }

    Result<Latest> read_latest() {
        MOLDAU_TRY(files, list());
        const NumberedFile* file = highest_version(files);
        if (file == nullptr) return fail(Errc::not_found, fmt::format("{} holds no table", path_));
        const std::string path = path_of(file->name);
        if (file->is_compressed())
            return fail(Errc::unsupported, fmt::format("{} is compressed; set the table's property "
                                                       "write.metadata.compression-codec to none",
                                                       path));
        const Result<Bytes> content = runtime::read_whole(disk_, path, max_metadata_bytes);
        if (content) return Latest{file->number, path, std::string(text_of(*content))};
        return std::unexpected(about_file(content.error()));
    }

    /// Makes the version durable, and corrects the hint. Its writer may have crashed before either.
    Result<> confirm(std::int64_t number) {
        if (const Result<> synced = disk_.sync_directory(path_); !synced)
            return std::unexpected(about_file(synced.error()));
        const Result<Bytes> hint = runtime::read_whole(disk_, path_of(hint_name), 64);
        if (!hint || parse_number<std::int64_t>(text_of(*hint)) != number) static_cast<void>(write_hint(number));
        return {};
    }

    /// Errc::exists unless the highest version is the one before.
    Result<> add(std::int64_t number, std::string_view metadata, std::optional<std::int64_t> earlier_files) {
        MOLDAU_TRY(draft, write_draft(number, metadata));
        if (Result<> renamed = publish(draft, number); !renamed) {
            static_cast<void>(disk_.remove(draft));
            return renamed;
        }
        MOLDAU_CHECK(disk_.sync_directory(path_));
        MOLDAU_TRY(files, list());
        if (const NumberedFile* highest = highest_version(files); highest == nullptr || highest->number != number)
            return fail(Errc::io, fmt::format("{} got a later version during a commit; load the table again", path_));
        // The commit stands. The next one repeats these steps if they fail.
        if (write_hint(number)) static_cast<void>(remove_old(files, number, earlier_files));
        return {};
    }

 private:
    std::string path_of(std::string_view name) const { return runtime::join_path(path_, name); }

    /// To callers Errc::not_found means that the table is missing.
    static Error about_file(Error error) {
        if (error.code == Errc::not_found) error.code = Errc::io;
        return error;
    }

    /// Sorts by number.
    Result<std::vector<NumberedFile>> list() {
        MOLDAU_TRY(entries, disk_.list(path_));
        std::vector<NumberedFile> files;
        for (runtime::DirectoryEntry& entry : entries) {
            const std::size_t dot = entry.name.find('.');
            if (!entry.name.starts_with('v') || dot == std::string::npos) continue;
            const auto number = parse_number<std::int32_t>(std::string_view(entry.name).substr(1, dot - 1));
            if (number) files.push_back({*number, std::move(entry.name)});
        }
        std::ranges::sort(files, {}, &NumberedFile::number);
        return files;
    }

    Result<std::string> write_draft(std::int64_t number, std::string_view content) {
        std::string path = path_of(fmt::format("v{}.{:016x}{}", number, surroundings_.random(), draft_suffix));
        MOLDAU_TRY(file, disk_.open(path, runtime::OpenMode::create_new));
        Result<> written = file->write_at(std::array{bytes_of(content)}, 0);
        if (written) written = file->sync();
        if (written) return path;
        static_cast<void>(disk_.remove(path));
        return std::unexpected(written.error());
    }

    Result<> publish(const std::string& draft, std::int64_t number) {
        MOLDAU_TRY(files, list());
        const NumberedFile* highest = highest_version(files);
        if ((highest == nullptr ? 0 : highest->number) == number - 1) {
            Result<> renamed = disk_.rename_exclusively(draft, path_of(fmt::format("v{}{}", number, version_suffix)));
            if (renamed || (renamed.error().code != Errc::exists && renamed.error().code != Errc::not_found))
                return renamed;
        }
        return fail(Errc::exists, fmt::format("another writer has added version {} to {}", number, path_));
    }

    Result<> write_hint(std::int64_t number) {
        MOLDAU_TRY(draft, write_draft(number, fmt::to_string(number)));
        remove_checksum(hint_name);
        if (Result<> renamed = disk_.rename(draft, path_of(hint_name)); !renamed) {
            static_cast<void>(disk_.remove(draft));
            return renamed;
        }
        return disk_.sync_directory(path_);
    }

    /// Hadoop keeps one beside each file that it writes, and rejects the file once they differ.
    void remove_checksum(std::string_view name) {
        static_cast<void>(disk_.remove(path_of(fmt::format(".{}.crc", name))));
    }

    Result<> remove_old(const std::vector<NumberedFile>& files, std::int64_t number,
                        std::optional<std::int64_t> earlier_files) {
        for (const NumberedFile& file : files) {
            if (!file.is_draft() || file.number > number) continue;
            Result<> removed = disk_.remove(path_of(file.name));
            if (!removed && removed.error().code != Errc::not_found) return removed;
        }
        for (const NumberedFile& file : files) {
            if (!earlier_files || !file.is_version() || file.number >= number - *earlier_files) continue;
            MOLDAU_CHECK(disk_.remove(path_of(file.name)));
            remove_checksum(file.name);
        }
        return {};
    }

    runtime::Disk& disk_;
    const Surroundings& surroundings_;
    std::string path_;
};

class DirectoryCatalog final : public Catalog {
 public:
    DirectoryCatalog(runtime::Disk& disk, std::string root, std::string name_space, Surroundings surroundings)
        : disk_(disk),
          root_(std::move(root)),
          namespace_(std::move(name_space)),
          surroundings_(std::move(surroundings)) {}

    std::string name() const override { return "directory " + root_; }

    Result<LoadedTable> load(const std::string& table) override {
        MOLDAU_TRY(path, table_path(table));
        Versions versions(disk_, surroundings_, path);
        MOLDAU_TRY(latest, versions.read_latest());
        MOLDAU_CHECK(versions.confirm(latest.number));
        // Metadata names files by absolute paths. A moved or copied table would write into its old place.
        MOLDAU_TRY(metadata, iceberg::parse_metadata(latest.metadata));
        if (local_path(metadata.location) != path)
            return fail(Errc::unsupported, fmt::format("the table in {} belongs in {:?}; move it back, or set "
                                                       "moldau.table.name to start a new table",
                                                       path, metadata.location));
        return LoadedTable{std::move(latest.metadata), local_files(disk_, root_)};
    }

    Result<LoadedTable> create(const std::string& table, const std::string& request) override {
        MOLDAU_TRY(path, table_path(table));
        const Uuid id = Uuid::from_halves(surroundings_.random(), surroundings_.random());
        MOLDAU_TRY(metadata, iceberg::apply_create(request, path, id, surroundings_.now()));
        Versions versions(disk_, surroundings_, path);
        MOLDAU_CHECK(create_directories_durably(disk_, root_, versions.path()));
        MOLDAU_CHECK(versions.add(1, metadata, std::nullopt));
        return LoadedTable{std::move(metadata), local_files(disk_, root_)};
    }

    Result<std::string> commit(const std::string& table, const std::string& request) override {
        MOLDAU_TRY(path, table_path(table));
        Versions versions(disk_, surroundings_, path);
        MOLDAU_TRY(latest, versions.read_latest());
        MOLDAU_TRY(updated, iceberg::apply_commit(latest.metadata, latest.path, request, surroundings_.now()));
        MOLDAU_CHECK(versions.add(latest.number + 1, updated.text, updated.earlier_files));
        return std::move(updated.text);
    }

 private:
    static Result<> check_name(const std::string& name, std::string_view setting) {
        const auto is_forbidden = [](unsigned char c) { return c == '/' || c < ' '; };
        if (name.empty() || name.starts_with('.') || name.size() > max_name_bytes ||
            std::ranges::any_of(name, is_forbidden) || !is_utf8(name))
            return fail(Errc::invalid, fmt::format("{:?} cannot name a directory; set {} to at most {} bytes without "
                                                   "slashes, control characters or a dot at the start",
                                                   name.substr(0, max_name_bytes + 1), setting, max_name_bytes));
        return {};
    }

    Result<std::string> table_path(const std::string& table) {
        MOLDAU_CHECK(check_name(namespace_, "moldau.tables.namespace"));
        MOLDAU_CHECK(check_name(table, "moldau.table.name"));
        MOLDAU_CHECK(check_root(disk_, root_));
        return runtime::join_path(runtime::join_path(root_, namespace_), table);
    }

    runtime::Disk& disk_;
    std::string root_;
    std::string namespace_;
    Surroundings surroundings_;
};

}  // namespace

std::unique_ptr<Catalog> open_directory_catalog(runtime::Disk& disk, std::string root, std::string name_space,
                                                Surroundings surroundings) {
    return std::make_unique<DirectoryCatalog>(disk, local_path(root).value_or(root), std::move(name_space),
                                              std::move(surroundings));
}

}  // namespace moldau::lake
