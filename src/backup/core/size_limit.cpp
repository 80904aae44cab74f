#include <algorithm>

#include <fmt/format.h>

#include <moldau/backup/size_limit.h>

namespace moldau::backup {
namespace {

constexpr std::size_t max_named_entries = 5;
/// Room for their names.
constexpr std::size_t left_out_names_bytes = 4096;
/// The length of a byte that YAML and then JSON have escaped.
constexpr std::size_t max_escaped_bytes = 6;

void note_left_out(Backup& backup, std::string_view kind, std::string_view name) {
    constexpr std::size_t max_name_bytes = 80;
    ++backup.left_out_count;
    if (backup.left_out.size() < max_named_entries)
        backup.left_out.push_back(
            fmt::format("{} {:?}{}", kind, name.substr(0, max_name_bytes), name.size() > max_name_bytes ? "..." : ""));
}

}  // namespace

void leave_out_largest(Backup& backup, std::size_t excess_bytes) {
    struct Entry {
        std::size_t size_bytes;
        std::string group{};
        std::optional<std::size_t> schema{};
        auto operator<=>(const Entry&) const = default;
    };
    std::vector<Entry> entries;
    for (const auto& [id, group] : backup.groups) entries.push_back({written_bytes_of(id, group), id});
    for (std::size_t i = 0; i < backup.schemas.size(); ++i)
        entries.push_back({written_bytes_of(backup.schemas[i]), {}, i});
    std::ranges::sort(entries, std::greater());
    std::set<std::string> schema_keys;
    std::size_t freed_bytes = 0;
    for (const Entry& entry : entries) {
        if (freed_bytes >= excess_bytes + left_out_names_bytes) break;
        freed_bytes += entry.size_bytes;
        if (entry.schema) {
            note_left_out(backup, "the schema", backup.schemas[*entry.schema].key);
            schema_keys.insert(backup.schemas[*entry.schema].key);
        } else {
            note_left_out(backup, "the offsets of group", entry.group);
            backup.groups.erase(entry.group);
        }
    }
    std::erase_if(backup.schemas, [&](const Backup::SchemaRecord& each) { return schema_keys.contains(each.key); });
}

void limit_group_settings(declared::ClusterState& state, std::size_t max_bytes, Backup& backup) {
    if (!state.groups) return;
    std::multimap<std::size_t, std::string, std::greater<>> by_size;
    std::size_t total_bytes = 0;
    for (const auto& [name, group] : *state.groups) {
        std::size_t size_bytes = name.size();
        for (const auto& [key, setting] : group.config) size_bytes += key.size() + setting.value.value_or("").size();
        total_bytes += by_size.emplace(max_escaped_bytes * size_bytes, name)->first;
    }
    for (auto largest = by_size.begin(); total_bytes > max_bytes; ++largest) {
        total_bytes -= largest->first;
        note_left_out(backup, "the settings of group", largest->second);
        state.groups->erase(largest->second);
    }
}

}  // namespace moldau::backup
