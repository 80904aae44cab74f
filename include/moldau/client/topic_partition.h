#pragma once
// A partition by its topic's name, and offsets by it. Pure.

#include <compare>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <fmt/format.h>

#include <moldau/base/ids.h>
#include <moldau/client/namespaces.h>
#include <moldau/protocol/text.h>

namespace moldau::cli {

struct TopicPartition {
    std::string topic;
    std::int32_t partition = 0;
    friend auto operator<=>(const TopicPartition&, const TopicPartition&) = default;
};

using TopicPartitionSet = std::set<TopicPartition>;
using PartitionOffsets = std::map<TopicPartition, Offset>;

/// The names of the topics, each once.
inline std::vector<std::string> topics_of(const TopicPartitionSet& partitions) {
    std::vector<std::string> topics;
    for (const auto& [topic, index] : partitions)
        if (topics.empty() || topics.back() != topic) topics.push_back(topic);
    return topics;
}

/// Returns the last of a request's `topics` if it has this name, and otherwise adds one, which borrows `name`.
template <class Topic>
Topic& topic_entry(std::vector<Topic>& topics, const std::string& name) {
    const auto name_of = [](Topic& topic) -> protocol::Text& {
        if constexpr (requires { topic.name; })
            return topic.name;
        else
            return topic.topic;
    };
    if (topics.empty() || name_of(topics.back()) != name) name_of(topics.emplace_back()) = protocol::Text::borrow(name);
    return topics.back();
}

inline std::string to_text(const TopicPartition& partition) {
    return fmt::format("partition {} of topic '{}'", partition.partition, partition.topic);
}

/// "orders:0,1 refunds:2"
inline std::string to_text(const TopicPartitionSet& partitions) {
    std::string text;
    std::string_view last;
    for (const auto& [topic, index] : partitions) {
        if (topic == last) {
            text += fmt::format(",{}", index);
        } else {
            text += fmt::format("{}{}:{}", text.empty() ? "" : " ", topic, index);
        }
        last = topic;
    }
    return text;
}

}  // namespace moldau::cli
