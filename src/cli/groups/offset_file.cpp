#include "groups/offset_file.h"

#include <algorithm>
#include <limits>
#include <optional>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <moldau/base/text.h>
#include <moldau/base/text_encoding.h>
#include <moldau/protocol/text.h>
#include <moldau/runtime/disk.h>

#include "groups/offset_json.h"
#include "input/rows.h"
#include "output/csv.h"

namespace moldau::cli {

namespace {

constexpr std::uint64_t max_offset_file_bytes = std::uint64_t{64} << 20;
constexpr std::size_t no_column = std::numeric_limits<std::size_t>::max();

struct Columns {
    std::size_t group = no_column;
    std::size_t topic = 0;
    std::size_t partition = 1;
    std::size_t offset = 2;
};

/// "NEW OFFSET", "new_offset" and "New-Offset" are one title.
std::string normalized(std::string_view title) {
    std::string name;
    for (const char c : title)
        if (c != ' ' && c != '_' && c != '-') name += lower_letter(c);
    return name;
}

/// The columns that a row of titles names; nothing for any other row.
std::optional<Columns> columns_of_titles(const Row& row) {
    const auto find = [&row](std::string_view title) {
        const auto found = std::ranges::find(row.cells, title, normalized);
        return found == row.cells.end() ? no_column : static_cast<std::size_t>(found - row.cells.begin());
    };
    Columns columns{find("group"), find("topic"), find("partition"), find("newoffset")};
    if (columns.offset == no_column) columns.offset = find("offset");
    if (columns.topic == no_column || columns.partition == no_column || columns.offset == no_column)
        return std::nullopt;
    return columns;
}

Result<std::int64_t> number_in(const Row& row, std::size_t column, std::string_view title) {
    Result<std::int64_t> number = parse_whole_cell(row.cells[column]);
    if (!number) return std::unexpected(std::move(number).error().within(fmt::format("line {}: {}", row.line, title)));
    return number;
}

Result<> add_row(const Row& row, const Columns& columns, OffsetFile& file) {
    MOLDAU_TRY(index, number_in(row, columns.partition, "partition"));
    MOLDAU_TRY(offset, number_in(row, columns.offset, "offset"));
    if (index < 0 || index > std::numeric_limits<std::int32_t>::max())
        return fail(Errc::invalid, fmt::format("line {}: there is no partition {}", row.line, index));
    const std::string& topic = row.cells[columns.topic];
    if (topic.empty() || topic.size() > protocol::max_text_bytes)
        return fail(Errc::invalid, fmt::format("line {}: the name of the topic is missing, or too long", row.line));
    const std::string group = columns.group == no_column ? "" : row.cells[columns.group];
    const TopicPartition partition{topic, static_cast<std::int32_t>(index)};
    if (!file[group].emplace(partition, offset).second)
        return fail(Errc::invalid, fmt::format("line {}: {} is listed twice", row.line, to_text(partition)));
    return {};
}

}  // namespace

Result<OffsetFile> parse_offset_file(std::string_view text) {
    MOLDAU_TRY(decoded, decode_text(text, Charset::utf_8));
    const std::size_t begin = decoded.find_first_not_of(" \t\r\n");
    if (begin != std::string::npos && decoded[begin] == '{') {
        MOLDAU_TRY(offsets, parse_offset_json(decoded));
        return OffsetFile{{"", std::move(offsets)}};
    }
    MOLDAU_TRY(rows, parse_rows(decoded));
    const auto is_titles = [](const Row& row) { return columns_of_titles(row).has_value(); };
    const bool has_titles = std::ranges::any_of(rows, is_titles);
    std::optional<Columns> titled;
    OffsetFile file;
    for (const Row& row : rows) {
        if (const auto columns = columns_of_titles(row)) {
            titled = columns;
            continue;
        }
        // A heading above the titles.
        if (has_titles && !titled && row.cells.size() < 3) continue;
        const Columns columns = titled ? *titled : row.cells.size() == 4 ? Columns{0, 1, 2, 3} : Columns{};
        const std::size_t needed = std::max({columns.topic, columns.partition, columns.offset}) + 1;
        if (row.cells.size() < needed || (!titled && row.cells.size() > 4))
            return fail(Errc::invalid, fmt::format("line {}: '{}' is not topic,partition,offset", row.line,
                                                   fmt::join(row.cells, ",")));
        MOLDAU_CHECK(add_row(row, columns, file));
    }
    return file;
}

runtime::Task<Outcome<OffsetFile>> read_offset_file(OnlineWorld& world, std::string path) {
    runtime::Disk& disk = world.disk;
    const Result<Bytes> content = co_await runtime::run_blocking(
        disk, world.shard, [&disk, path] { return runtime::read_whole(disk, path, max_offset_file_bytes); });
    if (!content) co_return std::unexpected(failure_of(content.error()));
    auto offsets = parse_offset_file(text_of(*content));
    if (!offsets) co_return std::unexpected(failure_of(std::move(offsets).error().within(path)));
    co_return std::move(*offsets);
}

PartitionOffsets offsets_of(const OffsetFile& file, std::string_view group) {
    PartitionOffsets offsets;
    for (const std::string_view key : {group, std::string_view()})
        if (const auto found = file.find(key); found != file.end())
            offsets.insert(found->second.begin(), found->second.end());
    return offsets;
}

std::string offset_row(std::string_view group, const TopicPartition& partition, Offset offset) {
    return fmt::format("{}{}{},{},{}\n", csv_cell(group), group.empty() ? "" : ",", csv_cell(partition.topic),
                       partition.partition, offset);
}

}  // namespace moldau::cli
