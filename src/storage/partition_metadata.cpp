#include <fmt/format.h>

#include <moldau/storage/partition_metadata.h>

namespace moldau::storage {
namespace {

constexpr std::string_view partition_metadata_name = "partition.metadata";

std::optional<std::string_view> value_of(std::string_view text, std::string_view key) {
    while (!text.empty()) {
        const std::size_t end = text.find('\n');
        std::string_view line = text.substr(0, end);
        text.remove_prefix(end == std::string_view::npos ? text.size() : end + 1);
        if (!line.starts_with(key)) continue;
        line.remove_prefix(key.size());
        if (!line.starts_with(':')) continue;
        line.remove_prefix(1);
        while (line.starts_with(' ')) line.remove_prefix(1);
        while (line.ends_with(' ') || line.ends_with('\r')) line.remove_suffix(1);
        return line;
    }
    return std::nullopt;
}

std::string partition_metadata_text(const TopicId& id) {
    return fmt::format("version: 0\ntopic_id: {}", id);
}

}  // namespace

Result<std::optional<TopicId>> read_partition_metadata(runtime::Disk& disk, const std::string& directory) {
    const std::string path = runtime::join_path(directory, partition_metadata_name);
    auto content = runtime::read_whole(disk, path);
    if (!content && content.error().code == Errc::not_found) return std::nullopt;
    if (!content) return std::unexpected(std::move(content).error().within(path));
    const auto version = value_of(text_of(*content), "version");
    const auto id_text = value_of(text_of(*content), "topic_id");
    const auto id = id_text ? Uuid::parse(*id_text) : std::nullopt;
    if (!version || *version != "0" || !id)
        return fail(Errc::invalid, fmt::format("{} is not 'version: 0' and 'topic_id: <id>'", path));
    return id;
}

Result<> write_partition_metadata(runtime::Disk& disk, const std::string& directory, const TopicId& id) {
    const std::string text = partition_metadata_text(id);
    return runtime::write_atomically(disk, runtime::join_path(directory, partition_metadata_name), bytes_of(text));
}

// Opening a log completes whatever is left undone here, and reports its failure.
Result<std::vector<std::string>> create_partition_directories(runtime::Disk& disk, const std::string& root,
                                                              const std::vector<NewPartition>& partitions) {
    std::vector<std::string> created;
    std::vector<std::string> drafts;
    if (!disk.exists(root).value_or(false)) return created;
    for (const auto& [directory, topic_id] : partitions) {
        if (disk.exists(directory).value_or(true)) continue;
        if (!disk.create_directories(directory)) break;
        created.push_back(directory);
        std::string draft = runtime::join_path(directory, partition_metadata_name) + ".tmp";
        if (!runtime::overwrite(disk, draft, bytes_of(partition_metadata_text(topic_id)))) break;
        drafts.push_back(std::move(draft));
    }
    if (created.empty()) return created;
    MOLDAU_CHECK(disk.sync_together(root, drafts, {}));
    for (std::size_t i = 0; i < drafts.size(); ++i)
        if (!disk.rename(drafts[i], runtime::join_path(created[i], partition_metadata_name))) break;
    MOLDAU_CHECK(disk.sync_together(root, {}, created));
    return created;
}

}  // namespace moldau::storage
