#include "topology.h"

#include <algorithm>

#include <fmt/format.h>

namespace moldau::coordinator::streams {
namespace {

std::vector<protocol::Text> copy_names(const std::vector<protocol::Text>& names) {
    std::vector<protocol::Text> copies;
    for (const protocol::Text& name : names) copies.push_back(name.owned());
    return copies;
}

std::vector<InternalTopic> copy_topics(const auto& topics) {
    std::vector<InternalTopic> copies;
    for (const auto& topic : topics) {
        InternalTopic& copy = copies.emplace_back();
        copy.name = topic.name.owned();
        copy.partitions = topic.partitions;
        copy.replication_factor = topic.replication_factor;
        for (const auto& config : topic.topic_configs)
            copy.topic_configs.push_back({config.key.owned(), config.value.owned()});
    }
    return copies;
}

/// The request and the record have the same fields, in types of their own.
protocol::StreamsGroupTopologyValue copy_topology(const auto& topology) {
    protocol::StreamsGroupTopologyValue record;
    record.epoch = topology.epoch;
    for (const auto& subtopology : topology.subtopologies) {
        Subtopology& copy = record.subtopologies.emplace_back();
        copy.subtopology_id = subtopology.subtopology_id.owned();
        copy.source_topics = copy_names(subtopology.source_topics);
        copy.source_topic_regex = copy_names(subtopology.source_topic_regex);
        copy.state_changelog_topics = copy_topics(subtopology.state_changelog_topics);
        copy.repartition_sink_topics = copy_names(subtopology.repartition_sink_topics);
        copy.repartition_source_topics = copy_topics(subtopology.repartition_source_topics);
        for (const auto& group : subtopology.copartition_groups)
            copy.copartition_groups.push_back(
                {group.source_topics, group.source_topic_regex, group.repartition_source_topics});
    }
    return record;
}

using RequestedSubtopology = protocol::StreamsGroupHeartbeatRequest::Subtopology;

std::size_t count_topic_references(const RequestedSubtopology& subtopology) {
    std::size_t count = subtopology.source_topics.size() + subtopology.state_changelog_topics.size() +
                        subtopology.repartition_sink_topics.size() + subtopology.repartition_source_topics.size();
    for (const auto& group : subtopology.copartition_groups)
        count += 1 + group.source_topics.size() + group.repartition_source_topics.size();
    return count;
}

std::optional<std::string> find_defect_of_topics(const RequestedSubtopology& subtopology) {
    for (const auto& topic : subtopology.state_changelog_topics)
        if (topic.partitions != 0)
            return fmt::format("Changelog topic {} has the partition count {}, but only the broker sets it.",
                               topic.name, topic.partitions);
    for (const auto& topic : subtopology.repartition_source_topics)
        if (topic.partitions < 0)
            return fmt::format("Repartition topic {} has the partition count {}.", topic.name, topic.partitions);
    return std::nullopt;
}

}  // namespace

std::optional<std::string> find_defect(const RequestedTopology& topology) {
    if (topology.epoch < 0) return fmt::format("The topology's epoch {} is negative.", topology.epoch);
    if (topology.subtopologies.size() > max_subtopologies)
        return fmt::format("The topology has {} subtopologies; the limit is {}.", topology.subtopologies.size(),
                           max_subtopologies);
    std::set<std::string_view> ids;
    std::size_t references = 0;
    for (const RequestedSubtopology& subtopology : topology.subtopologies) {
        if (subtopology.subtopology_id.size() > max_subtopology_id_bytes)
            return fmt::format("The id of a subtopology has more than {} bytes.", max_subtopology_id_bytes);
        if (!ids.insert(subtopology.subtopology_id.view()).second)
            return fmt::format("Subtopology {} is listed twice.", subtopology.subtopology_id);
        if (auto defect = find_defect_of_topics(subtopology)) return defect;
        references += count_topic_references(subtopology);
    }
    if (references > max_topic_references)
        return fmt::format("The topology refers to topics {} times; the limit is {}.", references,
                           max_topic_references);
    return std::nullopt;
}

std::set<std::string_view> inputs_of(const Subtopology& subtopology) {
    std::set<std::string_view> inputs;
    for (const protocol::Text& topic : subtopology.source_topics) inputs.insert(topic.view());
    for (const InternalTopic& topic : subtopology.repartition_source_topics) inputs.insert(topic.name.view());
    return inputs;
}

Topology::Topology(const RequestedTopology& requested) : record_(copy_topology(requested)) {
    index();
}

Topology::Topology(const protocol::StreamsGroupTopologyValue& stored) : record_(copy_topology(stored)) {
    index();
}

void Topology::index() {
    for (const Subtopology& subtopology : record_.subtopologies) {
        by_id_.emplace(subtopology.subtopology_id.view(), &subtopology);
        for (const std::string_view topic : inputs_of(subtopology)) {
            readers_.insert_or_assign(topic, &subtopology);
            required_topics_.insert(topic);
        }
        for (const InternalTopic& topic : subtopology.state_changelog_topics)
            required_topics_.insert(topic.name.view());
    }
}

const Subtopology* Topology::reader_of(std::string_view topic) const {
    const auto found = readers_.find(topic);
    return found == readers_.end() ? nullptr : found->second;
}

bool Topology::operator==(const Topology& other) const {
    return epoch() == other.epoch() && std::ranges::equal(by_id_, other.by_id_, [](const auto& a, const auto& b) {
               return *a.second == *b.second;
           });
}

}  // namespace moldau::coordinator::streams
