#include <algorithm>
#include <ranges>
#include <set>

#include <fmt/format.h>

#include <moldau/declared/exported_state.h>

#include "state_reader.h"

namespace moldau::declared {

using namespace client;

namespace {

/// One entry of a section. Each is parsed as a document of its own, so that even broken YAML costs no other entry.
struct ExportedEntry {
    std::string_view section;  ///< the line that opens it, such as "topics:"; empty if `lines` is a whole section
    std::string_view lines;
    int line;
};

/// A line without indentation begins a section. A line that is indented like the first of its section begins an entry.
std::vector<ExportedEntry> split_into_entries(std::string_view text) {
    std::vector<ExportedEntry> entries;
    std::string_view section;
    std::optional<std::size_t> entry_indent;
    int number = 0;
    for (const auto part : std::views::split(text, '\n')) {
        const std::string_view line(part);
        ++number;
        const std::size_t indent = line.find_first_not_of(' ');
        const bool is_blank = indent == std::string_view::npos;
        if (!is_blank && indent == 0 && !line.starts_with("- ")) {
            entries.push_back({{}, line, number});
            section = line.ends_with(':') ? line : std::string_view();
            entry_indent.reset();
        } else if (!is_blank && !section.empty() && !entry_indent) {
            entries.back() = {section, line, number};
            entry_indent = indent;
        } else if (indent == entry_indent && !line.substr(indent).starts_with(": ")) {
            entries.push_back({section, line, number});
        } else if (!entries.empty()) {
            entries.back().lines = {entries.back().lines.begin(), line.end()};
        } else if (!is_blank) {
            entries.push_back({{}, line, number});
        }
    }
    return entries;
}

/// Earlier releases wrote the default and the name "<default>" alike. They sorted the quotas, with the default first,
/// so this returns the first reading of `entity` that follows `previous`.
QuotaEntity entity_after(const QuotaEntity& previous, const QuotaEntity& entity) {
    std::set<QuotaEntity> readings{entity};
    for (const auto& [type, name] : entity) {
        if (name) continue;
        for (QuotaEntity reading : std::vector(readings.begin(), readings.end())) {
            reading[type] = default_quota_name;
            readings.insert(std::move(reading));
        }
    }
    const auto found = readings.upper_bound(previous);
    return found == readings.end() ? entity : *found;
}

Result<ClusterState> read_exported_entry(const std::string& name, const ExportedEntry& entry) {
    const auto no_file = [] { return failed(FailureKind::invalid, "it may not refer to a file"); };
    const DocumentSources sources{
        .password_file = [&](const std::string&) -> Outcome<std::string> { return no_file(); },
        .variable = [](const std::string&) { return std::optional<std::string>(); },
        .schema_file = [&](const std::string&, std::optional<schema::Format>) -> Outcome<SchemaText> {
            return no_file();
        }};
    const int first_line = entry.line - 1;
    MOLDAU_TRY(documents, parse_yaml(name, fmt::format("{}\n{}", entry.section, entry.lines),
                                     {.first_line = first_line, .allows_any_bytes = true}));
    Declaration declaration;
    YamlReading reading{.file = name, .first_line = first_line, .is_exported = true};
    for (const YamlPtr& node : documents) read_state_document(YamlValue(*node, reading), sources, declaration);
    if (reading.mistake) return fail(Errc::invalid, *reading.mistake);
    return std::move(declaration.state);
}

/// Returns false if `to` already has one of the keys.
template <class Section>
bool merge_section(std::optional<Section>& from, std::optional<Section>& to) {
    if (!from) return true;
    declare_section(to).merge(*from);
    return from->empty();
}

Result<> add_exported_entry(const std::string& name, const ExportedEntry& entry, ClusterState& state) {
    MOLDAU_TRY(part, read_exported_entry(name, entry));
    if (part.schemas.compatibility) state.schemas.compatibility = part.schemas.compatibility;
    if (part.quotas && part.quotas->size() == 1 && state.quotas && !state.quotas->empty()) {
        auto quota = part.quotas->extract(part.quotas->begin());
        quota.key() = entity_after(state.quotas->rbegin()->first, quota.key());
        part.quotas->insert(std::move(quota));
    }
    const bool is_new = merge_section(part.config, state.config) && merge_section(part.topics, state.topics) &&
                        merge_section(part.groups, state.groups) && merge_section(part.acls, state.acls) &&
                        merge_section(part.quotas, state.quotas) &&
                        merge_section(part.schemas.subjects, state.schemas.subjects);
    if (is_new) return {};
    return fail(Errc::invalid, fmt::format("{}:{}: an earlier entry has the same name", name, entry.line));
}

/// Returns the beginning of the entry on one line, which says what is lost.
std::string excerpt_of(const ExportedEntry& entry) {
    constexpr std::size_t max_excerpt_bytes = 200;
    std::string excerpt(entry.section);
    for (const auto part : std::views::split(entry.lines.substr(0, max_excerpt_bytes), '\n')) {
        const std::string_view line(part);
        if (const std::size_t indent = line.find_first_not_of(' '); indent != std::string_view::npos)
            excerpt += fmt::format("{}{}", excerpt.empty() ? "" : " ", line.substr(indent));
    }
    return excerpt + (entry.lines.size() > max_excerpt_bytes ? "..." : "");
}

}  // namespace

Outcome<ExportedState> read_exported_state(const std::string& name, std::string_view text) {
    ExportedState exported;
    const std::vector<ExportedEntry> entries = split_into_entries(text);
    for (const ExportedEntry& entry : entries)
        if (const Result<> added = add_exported_entry(name, entry, exported.state); !added)
            exported.skipped.push_back(visible(fmt::format("{} (in {})", added.error().message, excerpt_of(entry))));
    if (!entries.empty() && exported.skipped.size() == entries.size())
        return failed(FailureKind::invalid, exported.skipped.front());
    return exported;
}

}  // namespace moldau::declared
