#include "table_options.h"

#include <ranges>

#include <fmt/format.h>

#include <moldau/base/number.h>
#include <moldau/base/text.h>
#include <moldau/base/utf8.h>

namespace moldau::metadata {
namespace {

constexpr std::string_view snapshot_age_property = "history.expire.max-snapshot-age-ms";

Result<> parse_partitioning(std::string_view text, TableOptions& options) {
    if (text.empty()) return {};
    const std::size_t opening = text.find('(');
    const bool has_column = opening != std::string_view::npos;
    std::string transform = lower_case(trimmed(text.substr(0, opening)));
    if (transform.ends_with('s')) transform.pop_back();  // as Spark spells them
    const std::string_view column =
        has_column ? trimmed(text.substr(opening + 1, text.size() - opening - 2)) : "_kafka_timestamp";
    const bool is_time = transform == "hour" || transform == "day" || transform == "month";
    if (has_column ? !is_time || !text.ends_with(')') || column.empty() || column.find_first_of("(),'\"") != column.npos
                   : !is_time && transform != "none")
        return fail(Errc::invalid, fmt::format("{}: '{:.300}' must be none, hour, day or month, or one of the last "
                                               "three with a top-level timestamp column, as in day(created_at)",
                                               table_partitioning_key, text));
    options.partition_transform = std::move(transform);
    options.partition_column = column;
    return {};
}

/// Other properties would let a tenant move the files, change the progress, or let the metadata grow without a bound.
bool is_allowed_property(std::string_view name) {
    if (name.contains("path") || name.contains("location") || name.contains("impl")) return false;
    if (name.starts_with("write.metadata.")) return name.starts_with("write.metadata.metrics.");
    return name == "comment" || name == snapshot_age_property || name.starts_with("read.") ||
           name.starts_with("write.") || name.starts_with("commit.");
}

Result<> parse_properties(std::string_view text, TableOptions& options) {
    for (const auto part : std::views::split(text, ',')) {
        const std::string_view entry = trimmed(std::string_view(part));
        if (entry.empty()) continue;
        const auto reject = [entry](std::string_view reason) {
            return fail(Errc::invalid, fmt::format("{}: '{:.300}' {}", table_properties_key, entry, reason));
        };
        if (!is_utf8(entry)) return fail(Errc::invalid, fmt::format("{} must be UTF-8", table_properties_key));
        const std::size_t equals = entry.find('=');
        if (equals == std::string_view::npos) return reject("must be NAME=VALUE; commas separate the properties");
        const std::string_view name = trimmed(entry.substr(0, equals));
        const std::string_view value = trimmed(entry.substr(equals + 1));
        if (!is_allowed_property(name))
            return reject(
                fmt::format("can only be set in the catalog. A topic may set comment, {}, commit.*, read.* "
                            "and write.*, except those for paths and metadata files",
                            snapshot_age_property));
        if (name == snapshot_age_property && parse_number<std::int64_t>(value).value_or(-1) < 0)
            return reject("must be a number of milliseconds");
        options.properties[std::string(name)] = value;
    }
    return {};
}

}  // namespace

Result<TableOptions> parse_table_options(const ConfigMap& settings) {
    const auto text = [&settings](std::string_view key) { return trimmed_setting(settings, key); };
    TableOptions options;
    options.uses_latest_schema = lower_case(text(table_latest_schema_key)) == "true";
    options.has_lower_case_names = lower_case(text(table_lower_case_key)) == "true";
    if (!text(table_key_mode_key).empty()) options.key_mode = text(table_key_mode_key);
    MOLDAU_CHECK(parse_partitioning(text(table_partitioning_key), options));
    MOLDAU_CHECK(parse_properties(text(table_properties_key), options));
    return options;
}

}  // namespace moldau::metadata
