#include "topics/topic_pattern.h"

#include <limits>
#include <regex>

#include <fmt/format.h>

#include <moldau/base/number.h>
#include <moldau/base/text.h>

namespace moldau::cli {

namespace {

/// The parts of `text` between its commas, but for commas within brackets. Leaves out blanks around them.
std::vector<std::string> split_outside_brackets(std::string_view text) {
    std::vector<std::string> parts(1);
    std::string open;
    for (std::size_t i = 0; i < text.size(); ++i) {
        const char c = text[i];
        if (c == '\\' && i + 1 < text.size()) {
            parts.back() += c;
            parts.back() += text[++i];
            continue;
        }
        if (c == '(' || c == '[' || c == '{') open += c;
        if ((c == ')' || c == ']' || c == '}') && !open.empty()) open.pop_back();
        if (c == ',' && open.empty())
            parts.emplace_back();
        else
            parts.back() += c == ',' && open.back() == '(' ? '|' : c;
    }
    for (std::string& part : parts) {
        part.erase(part.find_last_not_of(' ') + 1);
        part.erase(0, part.find_first_not_of(' '));
    }
    return parts;
}

Result<> check_pattern(const std::string& topic) {
    MOLDAU_CHECK(matcher_of(topic));
    return {};
}

std::unexpected<Error> no_topic_in(std::string_view text) {
    return fail(Errc::invalid, fmt::format("'{}' names no topic", text));
}

/// "3", "2-4", "5-" or "-3".
Result<PartitionRange> parse_range(std::string_view text) {
    const auto wrong = [text] {
        return fail(Errc::invalid,
                    fmt::format("'{}' is not a partition or a range of them, such as 3, 2-4 or 5-", text));
    };
    const std::size_t dash = text.find('-');
    const std::string_view from = text.substr(0, dash);
    PartitionRange range;
    if (!from.empty()) {
        const auto number = parse_number<std::int32_t>(from);
        if (!number) return wrong();
        range.from = *number;
        if (dash == std::string_view::npos) range.below = std::int64_t{*number} + 1;
    }
    if (dash == std::string_view::npos) return from.empty() ? wrong() : Result<PartitionRange>(range);
    const std::string_view below = text.substr(dash + 1);
    if (below.empty()) return from.empty() ? wrong() : Result<PartitionRange>(range);
    const auto number = parse_number<std::int32_t>(below);
    if (!number || *number < 0) return wrong();
    range.below = *number;
    return range;
}

}  // namespace

bool is_pattern(std::string_view topic) {
    return topic.find_first_of("\\^$*+?()[]{}|") != std::string_view::npos;
}

std::optional<std::string> regex_of_glob(std::string_view text) {
    const bool is_plain = is_plain_name(text, "._-*?") && !text.contains(".*") && !text.contains(".?");
    std::string regex;
    bool is_glob = false;
    for (const char each : text) {
        // Nobody repeats a separator on purpose, whatever the rest of the expression is.
        const bool is_wildcard =
            (each == '*' && (is_plain || regex.ends_with('-') || regex.ends_with('_'))) || (each == '?' && is_plain);
        is_glob |= is_wildcard;
        if (each == '.' && is_plain) regex += '\\';
        if (is_wildcard) regex += '.';
        regex += is_wildcard && each == '?' ? std::string("{1}") : std::string(1, each);
    }
    return is_glob ? std::optional(regex) : std::nullopt;
}

Result<TopicMatcher> matcher_of(const std::string& topic) {
    if (!is_pattern(topic)) return [topic](const std::string& name) { return name == topic; };
    // Topic patterns keep this dialect, because RE2 lacks lookaheads and backreferences. New flags use RE2.
    try {
        return [regex = std::regex(topic)](const std::string& name) { return std::regex_match(name, regex); };
    } catch (const std::regex_error&) {
        if (const auto regex = regex_of_glob(topic))
            return fail(Errc::invalid,
                        fmt::format("'{}' is not a regular expression; did you mean '{}'?", topic, *regex));
        return fail(
            Errc::invalid,
            fmt::format(
                "'{}' is not a regular expression; for example, 'logs-.*' matches all topics that begin with logs-",
                topic));
    }
}

Result<std::vector<std::string>> split_topics(std::string_view text) {
    std::vector<std::string> topics = split_outside_brackets(text);
    std::erase(topics, "");
    if (topics.empty()) return no_topic_in(text);
    return topics;
}

Result<std::vector<std::string>> parse_topics(std::string_view text) {
    MOLDAU_TRY(topics, split_topics(text));
    for (const std::string& topic : topics) MOLDAU_CHECK(check_pattern(topic));
    return topics;
}

Result<std::vector<PartitionFilter>> parse_partition_filters(std::string_view text) {
    std::vector<PartitionFilter> filters;
    for (const std::string& part : split_outside_brackets(text)) {
        const std::size_t colon = part.rfind(':');
        const bool continues = colon == std::string::npos && !filters.empty() && !filters.back().ranges.empty() &&
                               !part.empty() && part.find_first_not_of("0123456789-") == std::string::npos;
        if (!continues) {
            PartitionFilter& filter = filters.emplace_back();
            filter.topic = part.substr(0, colon);
            if (part.empty()) return no_topic_in(text);
            if (filter.topic.empty()) filter.topic = ".*";
            MOLDAU_CHECK(check_pattern(filter.topic));
            if (colon == std::string::npos) continue;
        }
        MOLDAU_TRY(range, parse_range(continues ? part : part.substr(colon + 1)));
        filters.back().ranges.push_back(range);
    }
    return filters;
}

}  // namespace moldau::cli
