#include "arguments/values.h"

#include <algorithm>
#include <charconv>
#include <limits>
#include <ranges>

#include <fmt/format.h>

#include <moldau/base/number.h>
#include <moldau/config/config_def.h>

namespace moldau::cli {

namespace {

struct Unit {
    std::string_view name;
    std::int64_t factor;
};

/// A number and one of `units` behind it; `what` it is not where it is anything else.
Result<std::int64_t> parse_with_units(std::string_view text, std::span<const Unit> units, std::string_view what) {
    std::int64_t number = 0;
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
    const auto unit = std::ranges::find(units, text.substr(static_cast<std::size_t>(end - text.data())), &Unit::name);
    if (error == std::errc::invalid_argument || unit == units.end())
        return fail(Errc::invalid, fmt::format("'{}' is not {}", text, what));
    std::int64_t product = 0;
    if (error != std::errc() || number < 0 || __builtin_mul_overflow(number, unit->factor, &product))
        return fail(Errc::invalid, fmt::format("'{}' is not in the range from 0{} to {}{}", text, unit->name,
                                               std::numeric_limits<std::int64_t>::max() / unit->factor, unit->name));
    return product;
}

Result<runtime::Endpoint> parse_endpoint(std::string_view text) {
    const auto wrong = [text] {
        return fail(Errc::invalid, fmt::format("'{}' is not host:port, such as 127.0.0.1:9092 or [::1]:9092", text));
    };
    const bool has_brackets = text.starts_with('[');
    const std::size_t host_end = text.find(has_brackets ? ']' : ':');
    if (has_brackets && host_end == std::string_view::npos) return wrong();
    runtime::Endpoint endpoint{std::string(has_brackets ? text.substr(1, host_end - 1) : text.substr(0, host_end)),
                               9092};
    std::string_view port = text.substr(endpoint.host.size() + (has_brackets ? 2 : 0));
    if (endpoint.host.empty()) return wrong();
    if (port.empty()) return endpoint;
    if (!port.starts_with(':') || port == ":") return wrong();
    port.remove_prefix(1);
    if (port.find_first_not_of("0123456789") != std::string_view::npos) return wrong();
    endpoint.port = parse_number<std::uint16_t>(port).value_or(0);
    if (endpoint.port == 0)
        return fail(Errc::invalid, fmt::format("'{}': the port in host:port must be from 1 to 65535", text));
    return endpoint;
}

}  // namespace

std::vector<std::string_view> split_at(std::string_view text, char separator) {
    if (text.empty()) return {text};
    std::vector<std::string_view> parts;
    for (const auto part : std::views::split(text, separator)) parts.emplace_back(part);
    return parts;
}

Result<std::vector<runtime::Endpoint>> parse_endpoints(std::string_view text) {
    std::vector<runtime::Endpoint> endpoints;
    for (const std::string_view part : split_at(text, ',')) {
        MOLDAU_TRY(endpoint, parse_endpoint(part));
        endpoints.push_back(std::move(endpoint));
    }
    return endpoints;
}

Result<std::pair<std::string, std::string>> parse_key_value(std::string_view text) {
    const std::size_t equals = text.find('=');
    if (equals == std::string_view::npos || equals == 0)
        return fail(Errc::invalid, fmt::format("'{}' is not key=value", text));
    return std::pair(std::string(text.substr(0, equals)), std::string(text.substr(equals + 1)));
}

Result<std::pair<std::string, std::int16_t>> parse_feature_level(std::string_view text) {
    MOLDAU_TRY(pair, parse_key_value(text));
    const auto level = parse_number<std::int16_t>(pair.second);
    if (!level || *level < 0)
        return fail(Errc::invalid, fmt::format("'{}' is not feature=level with a level from 0 to {}", text, INT16_MAX));
    return std::pair(std::move(pair.first), *level);
}

Result<runtime::Duration> parse_duration(std::string_view text) {
    static constexpr std::int64_t ms = 1'000'000;
    static constexpr Unit units[] = {
        {"ms", ms}, {"s", 1000 * ms}, {"m", 60'000 * ms}, {"h", 3'600'000 * ms}, {"d", 86'400'000 * ms}};
    if (text == "0") return runtime::Duration(0);
    MOLDAU_TRY(nanoseconds, parse_with_units(text, units, "a time span with its unit, such as 250ms, 30s or 5m"));
    return runtime::Duration(nanoseconds);
}

Result<runtime::Duration> parse_timeout(std::string_view text) {
    MOLDAU_TRY(timeout, parse_duration(text));
    if (timeout == runtime::Duration(0))
        return fail(Errc::invalid, fmt::format("'{}' is too short; give a time span such as 30s", text));
    return timeout;
}

Result<runtime::Duration> parse_milliseconds(std::string_view text) {
    return parse_duration(parse_number<std::int64_t>(text) ? std::string(text) + "ms" : std::string(text));
}

Result<runtime::Duration> parse_minutes(std::string_view text) {
    return parse_duration(parse_number<std::int64_t>(text) ? std::string(text) + "m" : std::string(text));
}

Result<StartPosition> parse_start_offset(std::string_view text) {
    using Kind = StartPosition::Kind;
    if (text == "latest" || text == "end") return StartPosition{Kind::latest, 0};
    if (text == "earliest" || text == "beginning") return StartPosition{Kind::earliest, 0};
    const auto value = parse_number<std::int64_t>(text);
    if (!value || *value == std::numeric_limits<std::int64_t>::min())
        return fail(Errc::invalid, fmt::format("'{}' is not an offset: latest, earliest, a number up to {}, or -N for "
                                               "the last N records",
                                               text, std::numeric_limits<std::int64_t>::max()));
    if (text.starts_with('-')) return StartPosition{Kind::before_end, -*value};
    return StartPosition{Kind::offset, *value};
}

std::optional<KnownOffset> parse_known_offset(std::string_view text) {
    static constexpr std::pair<std::string_view, KnownOffset> words[] = {
        {"latest", KnownOffset::latest},
        {"earliest", KnownOffset::earliest},
        {"max-timestamp", KnownOffset::max_timestamp},
        {"earliest-local", KnownOffset::earliest_local},
        {"latest-tiered", KnownOffset::latest_tiered},
        {"earliest-pending-upload", KnownOffset::earliest_pending_upload},
    };
    for (const auto& [word, offset] : words)
        if (text == word || text == std::to_string(static_cast<int>(offset))) return offset;
    return std::nullopt;
}

Result<std::size_t> parse_rate(std::string_view text) {
    MOLDAU_TRY(rate, parse_size(text.ends_with("/s") ? text.substr(0, text.size() - 2) : text));
    if (rate < 1024)
        return fail(Errc::invalid,
                    fmt::format("'{}' is below the minimum of 1KiB per second; give a rate such as 50MiB", text));
    return rate;
}

Result<std::size_t> parse_size(std::string_view text) {
    static constexpr Unit units[] = {{"", 1},        {"B", 1},         {"KiB", 1 << 10},
                                     {"k", 1 << 10}, {"MiB", 1 << 20}, {"m", 1 << 20}, {"GiB", 1 << 30}};
    MOLDAU_TRY(bytes, parse_with_units(text, units, "a size, such as 16384, 64KiB or 1MiB"));
    return static_cast<std::size_t>(bytes);
}

Result<BrokerIds> parse_broker_ids(std::string_view text, char separator) {
    BrokerIds ids;
    for (const std::string_view part : split_at(text, separator)) {
        const auto id = parse_number<std::int32_t>(trimmed(part));
        if (!id || *id < 0)
            return fail(Errc::invalid,
                        fmt::format("'{0}' is not a list of broker ids, such as 1{1}2{1}3", text, separator));
        if (std::ranges::count(ids, NodeId(*id)) > 0)
            return fail(Errc::invalid, fmt::format("'{}' names broker {} twice", text, *id));
        ids.emplace_back(*id);
    }
    return ids;
}

Result<std::vector<BrokerIds>> parse_replica_assignment(std::string_view text) {
    std::vector<BrokerIds> partitions;
    for (const std::string_view part : split_at(text, ',')) {
        MOLDAU_TRY(replicas, parse_broker_ids(part, ':'));
        partitions.push_back(std::move(replicas));
    }
    return partitions;
}

Result<DirectoryId> parse_directory_id(std::string_view text) {
    const auto id = DirectoryId::parse(text);
    if (!id)
        return fail(Errc::invalid,
                    fmt::format("'{}' is not the id of a directory, such as 5CfiQGdNTkS8So5R1NmyiQ", text));
    return *id;
}

Result<std::string> unescape(std::string_view text) {
    const auto wrong = [](std::string_view escape) {
        return fail(Errc::invalid, fmt::format("'{}' is not among the escapes \\n \\t \\r \\0 \\\\ \\xHH", escape));
    };
    std::string bytes;
    for (std::size_t i = 0; i < text.size(); ++i) {
        if (text[i] != '\\' || i + 1 == text.size()) {
            bytes += text[i];
            continue;
        }
        static constexpr std::string_view letters = "ntr0\\";
        static constexpr char meanings[] = {'\n', '\t', '\r', '\0', '\\'};
        if (const std::size_t index = letters.find(text[++i]); index != std::string_view::npos) {
            bytes += meanings[index];
            continue;
        }
        if (text[i] != 'x') return wrong(text.substr(i - 1, 2));
        const std::string_view digits = text.substr(i + 1, 2);
        unsigned code = 0;
        const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), code, 16);
        if (error != std::errc() || end != digits.data() + 2) return wrong(text.substr(i - 1, 4));
        bytes += static_cast<char>(code);
        i += 2;
    }
    return bytes;
}

}  // namespace moldau::cli
