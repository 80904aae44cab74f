#include "topics/selection.h"

#include <algorithm>

#include <fmt/format.h>

#include <moldau/client/schemas_topic.h>

#include "topics/topic_pattern.h"

namespace moldau::cli {

using protocol::ErrorCode;
using runtime::Task;

namespace {

std::unexpected<Failure> no_topic_matches(const std::string& pattern) {
    const std::optional<std::string> regex = regex_of_glob(pattern);
    return failed(FailureKind::not_found,
                  fmt::format("no topic matches '{}'; {}", pattern,
                              regex ? fmt::format("patterns are regular expressions, so did you mean '{}'?", *regex)
                                    : "'moldau topic list' lists the topics"));
}

/// Fails if the pattern looks like a glob, and would select other topics as one.
Outcome<> check_not_glob(const std::string& pattern, const TopicMatcher& matches,
                         const std::vector<std::string>& names) {
    const std::optional<std::string> regex = regex_of_glob(pattern);
    if (!regex) return {};
    const TopicMatcher glob_matches = matcher_of(*regex).value_or(matches);
    for (const std::string& name : names) {
        const bool is_matched = matches(name);
        // "logs?" is a usual expression for "log" and "logs".
        if (is_matched == glob_matches(name) || (is_matched && !pattern.contains('*'))) continue;
        return failed(FailureKind::invalid,
                      fmt::format("'{}' looks like a glob, but patterns are regular expressions: it would {} '{}'. Did "
                                  "you mean '{}'? Nothing was changed",
                                  pattern, is_matched ? "match" : "miss", name, *regex));
    }
    return {};
}

/// The topics that the session knows and a pattern matches.
Outcome<std::vector<std::string>> matching_topics(const Session& session, const std::string& pattern,
                                                  InternalTopics internal, Purpose purpose) {
    const Result<TopicMatcher> matches = matcher_of(pattern);
    std::vector<std::string> topics;
    if (!matches) return topics;  // arguments were checked
    for (const auto& [name, topic] : session.cluster().topics)
        if ((internal == InternalTopics::included || !topic.internal) &&
            (purpose == Purpose::reading || name != schemas_topic))
            topics.push_back(name);
    if (purpose == Purpose::change) MOLDAU_CHECK(check_not_glob(pattern, *matches, topics));
    std::erase_if(topics, std::not_fn(*matches));
    return topics;
}

bool contains(const PartitionFilter& filter, std::int32_t partition) {
    return filter.ranges.empty() || std::ranges::any_of(filter.ranges, [partition](const PartitionRange& range) {
               return partition >= range.from && partition < range.below;
           });
}

/// A single partition that is named but missing is an error; a range may end behind the last one.
Outcome<> check_named_partitions(const PartitionFilter& filter, const TopicInfo& topic) {
    for (const PartitionRange& range : filter.ranges) {
        const bool is_single = range.below == range.from + 1;
        if (is_single && !topic.partitions.contains(static_cast<std::int32_t>(range.from)))
            return no_such_partition(filter.topic, static_cast<std::int32_t>(range.from), topic.partitions.size());
    }
    return {};
}

}  // namespace

Task<Outcome<std::vector<std::string>>> find_topics(Session& session, std::vector<std::string> topics,
                                                    InternalTopics internal, Purpose purpose) {
    std::vector<std::string> found;
    std::set<std::string> seen;
    const auto add = [&](const std::string& topic) {
        if (seen.insert(topic).second) found.push_back(topic);
    };
    if (std::ranges::any_of(topics, is_pattern)) CLI_CO_CHECK(co_await session.refresh(std::nullopt));
    for (const std::string& topic : topics) {
        if (!is_pattern(topic)) {
            add(topic);
            continue;
        }
        CLI_CO_TRY(matching, matching_topics(session, topic, internal, purpose));
        if (matching.empty()) co_return no_topic_matches(topic);
        for (const std::string& each : matching) add(each);
    }
    co_return found;
}

Task<Outcome<TopicPartitionSet>> find_partitions(Session& session, std::vector<PartitionFilter> filters,
                                                 InternalTopics internal, Purpose purpose) {
    const bool is_named = !filters.empty() && std::ranges::none_of(filters, is_pattern, &PartitionFilter::topic);
    std::optional<std::vector<std::string>> names;
    if (is_named) {
        names.emplace();
        for (const PartitionFilter& filter : filters) names->push_back(filter.topic);
    }
    CLI_CO_CHECK(co_await session.refresh(std::move(names)));
    const bool is_everything = filters.empty();
    if (is_everything) filters.push_back({".*", {}});

    TopicPartitionSet partitions;
    for (const PartitionFilter& filter : filters) {
        std::vector<std::string> topics{filter.topic};
        if (is_pattern(filter.topic)) {
            CLI_CO_TRY(matching, matching_topics(session, filter.topic, internal, purpose));
            topics = std::move(matching);
        }
        if (topics.empty() && !is_everything) co_return no_topic_matches(filter.topic);
        for (const std::string& name : topics) {
            const TopicInfo* topic = session.topic(name);
            const ErrorCode error = topic == nullptr ? ErrorCode::unknown_topic_or_partition : topic->error;
            if (error != ErrorCode::none) co_return std::unexpected(failure_of(error, fmt::format("topic '{}'", name)));
            if (!is_pattern(filter.topic)) CLI_CO_CHECK(check_named_partitions(filter, *topic));
            for (const auto& [index, partition] : topic->partitions)
                if (contains(filter, index)) partitions.insert({name, index});
        }
    }
    co_return partitions;
}

Outcome<std::vector<std::string>> select_matching(const std::vector<std::string>& patterns,
                                                  std::vector<std::string> candidates, std::string_view what,
                                                  Purpose purpose) {
    if (patterns.empty()) return candidates;
    std::vector<TopicMatcher> matchers;
    for (const std::string& pattern : patterns) {
        Result<TopicMatcher> matcher = matcher_of(pattern);
        if (!matcher) return failed(FailureKind::invalid, matcher.error().message);
        if (purpose == Purpose::change) MOLDAU_CHECK(check_not_glob(pattern, *matcher, candidates));
        if (std::ranges::none_of(candidates, *matcher))
            return failed(FailureKind::not_found, fmt::format("'{}' matches no topic {}", pattern, what));
        matchers.push_back(std::move(*matcher));
    }
    std::erase_if(candidates, [&matchers](const std::string& name) {
        return std::ranges::none_of(matchers, [&name](const TopicMatcher& matches) { return matches(name); });
    });
    return candidates;
}

}  // namespace moldau::cli
