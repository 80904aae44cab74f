#include "arguments/group_values.h"

#include <algorithm>
#include <array>
#include <limits>
#include <span>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <moldau/base/number.h>

#include "arguments/values.h"

namespace moldau::cli {

namespace {

constexpr std::array<std::string_view, 8> group_states{
    "PreparingRebalance", "CompletingRebalance", "Stable", "Dead", "Empty", "Assigning", "Reconciling", "NotReady"};
constexpr std::array<std::string_view, 8> transaction_states{
    "Empty",          "Ongoing",       "PrepareCommit",     "PrepareAbort",
    "CompleteCommit", "CompleteAbort", "PrepareEpochFence", "Dead"};
constexpr std::array<std::string_view, 4> group_types{"classic", "consumer", "share", "streams"};

Result<std::vector<std::string>> parse_words(std::string_view text, std::span<const std::string_view> words,
                                             std::string_view what) {
    std::vector<std::string> found;
    for (const std::string_view part : split_at(text, ',')) {
        const auto word =
            std::ranges::find_if(words, [part](std::string_view each) { return is_same_word(part, each); });
        if (word == words.end())
            return fail(Errc::invalid,
                        fmt::format("'{}' is not a {}; choose from {}", part, what, fmt::join(words, ", ")));
        found.emplace_back(*word);
    }
    return found;
}

}  // namespace

Result<TopicPartitions> parse_topic_partitions(std::string_view text) {
    const auto wrong = [text] {
        return fail(Errc::invalid,
                    fmt::format("'{}' is not a topic, or a topic and its partitions such as orders:0,1,2", text));
    };
    const std::size_t colon = text.find(':');
    TopicPartitions parsed{std::string(text.substr(0, colon)), {}};
    if (parsed.topic.empty()) return wrong();
    if (colon == std::string_view::npos) return parsed;
    for (const std::string_view part : split_at(text.substr(colon + 1), ',')) {
        if (part.empty()) return wrong();
        const auto index = parse_number<std::int32_t>(part);
        if (!index || *index < 0)
            return fail(Errc::invalid, fmt::format("'{}': '{}' is not a partition, a number from 0 to {}", text, part,
                                                   std::numeric_limits<std::int32_t>::max()));
        parsed.partitions.push_back(*index);
    }
    std::ranges::sort(parsed.partitions);
    const auto twice = std::ranges::unique(parsed.partitions);
    parsed.partitions.erase(twice.begin(), twice.end());
    return parsed;
}

Result<std::vector<std::string>> parse_group_states(std::string_view text) {
    return parse_words(text, group_states, "state of a group");
}

Result<std::vector<std::string>> parse_group_types(std::string_view text) {
    return parse_words(text, group_types, "type of a group");
}

Result<std::vector<std::string>> parse_transaction_states(std::string_view text) {
    return parse_words(text, transaction_states, "state of a transaction");
}

}  // namespace moldau::cli
