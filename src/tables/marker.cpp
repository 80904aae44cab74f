#include <moldau/config/config_def.h>
#include <moldau/tables/tables.h>

namespace moldau::tables {
namespace {

constexpr std::string_view marker_file = ".moldau-tables";

Result<std::string> read_marker(runtime::Disk& disk, const std::string& path) {
    constexpr std::uint64_t max_marker_bytes = 100;
    MOLDAU_TRY(content, runtime::read_whole(disk, path, max_marker_bytes));
    if (const auto marker = Uuid::parse(metadata::trimmed(text_of(content)))) return marker->to_string();
    return fail(Errc::invalid, fmt::format("{} is damaged; remove it, and restart all brokers that use it", path));
}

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

Result<> check_marker(runtime::Disk& disk, const std::string& directory, const std::string& marker) {
    const Result<std::string> found = read_marker(disk, runtime::join_path(directory, marker_file));
    if (found == marker) return {};
    if (!found && found.error().code != Errc::not_found) return std::unexpected(found.error());
    return fail(Errc::invalid, fmt::format("{} is not the directory that the broker had at its start, because its file "
                                           "{} is missing or differs; mount it again",
                                           directory, marker_file));
}

}  // namespace moldau::tables
