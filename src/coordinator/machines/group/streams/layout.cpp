#include "layout.h"

#include <algorithm>
#include <ranges>
#include <set>
#include <utility>

#include <fmt/ranges.h>

#include <moldau/base/plural.h>

namespace moldau::coordinator::streams {
namespace {

std::string summary_of(const std::set<std::string_view>& topics) {
    constexpr std::size_t shown = 3;
    const std::string first = fmt::format("{}", fmt::join(std::views::take(topics, shown), ", "));
    return topics.size() <= shown ? first : fmt::format("{} and {} more", first, topics.size() - shown);
}

/// Decides the partition counts in Apache Kafka's order, so that both brokers expect the same internal topics.
class Planner {
 public:
    Planner(const Topology& topology, const metadata::Image& image) : topology_(topology), image_(image) {
        for (const auto& [id, subtopology] : topology.by_id()) subtopologies_.push_back(subtopology);
        // Kafka Streams numbers its subtopologies, writers before readers.
        std::ranges::sort(subtopologies_, {}, [](const Subtopology* each) {
            return std::pair(each->subtopology_id.size(), each->subtopology_id.view());
        });
    }

    Result<Layout> run() && {
        find_missing_sources();
        if (!layout_.is_ready()) return std::move(layout_);
        MOLDAU_CHECK(size_repartition_topics());
        for (const Subtopology* subtopology : subtopologies_) {
            for (const auto& group : subtopology->copartition_groups) {
                MOLDAU_TRY(topics, topics_of(*subtopology, group));
                copartition(topics);
                if (!layout_.is_ready()) return std::move(layout_);
            }
        }
        MOLDAU_CHECK(count_tasks());
        if (layout_.is_ready()) find_missing_internal_topics();
        return std::move(layout_);
    }

 private:
    using CopartitionGroup = protocol::StreamsGroupTopologyValue::CopartitionGroup;

    /// Returns 0 if the topic does not exist.
    std::int32_t existing_partitions(std::string_view name) const {
        const metadata::TopicPtr topic = image_.find_topic(name);
        return topic == nullptr ? 0 : static_cast<std::int32_t>(topic->partitions.size());
    }
    /// Returns 0 if the count is not decided yet.
    std::int32_t decided_partitions(std::string_view name) const {
        const auto found = layout_.internal_partitions.find(name);
        return found == layout_.internal_partitions.end() ? 0 : found->second;
    }
    std::int32_t partitions_of(std::string_view name) const {
        const std::int32_t existing = existing_partitions(name);
        return existing > 0 ? existing : decided_partitions(name);
    }
    void decide(std::string_view name, std::int32_t partitions) {
        layout_.internal_partitions.insert_or_assign(std::string(name), partitions);
    }
    void report_partitioning(std::string detail) {
        layout_.problem = Problem{StreamsStatus::incorrectly_partitioned_topics, std::move(detail)};
    }

    void find_missing_sources() {
        std::set<std::string_view> missing;
        for (const Subtopology* subtopology : subtopologies_)
            for (const protocol::Text& topic : subtopology->source_topics)
                if (existing_partitions(topic) == 0) missing.insert(topic.view());
        if (missing.empty()) return;
        layout_.problem = Problem{StreamsStatus::missing_source_topics,
                                  fmt::format("Source topics {} are missing.", summary_of(missing))};
    }

    /// A repartition topic without a count of its own is as wide as the widest input of its writer.
    Result<> size_repartition_topics() {
        for (const Subtopology* subtopology : subtopologies_) {
            for (const InternalTopic& topic : subtopology->repartition_source_topics) {
                repartition_topics_.insert(topic.name.view());
                if (topic.partitions <= 0) continue;
                fixed_topics_.insert(topic.name.view());
                decide(topic.name, topic.partitions);
            }
        }
        for (std::vector<const Subtopology*> writers = subtopologies_; !writers.empty();) {
            std::vector<const Subtopology*> waiting;
            for (const Subtopology* writer : writers)
                if (!size_sinks(*writer)) waiting.push_back(writer);
            if (waiting.size() == writers.size())
                return fail(Errc::invalid,
                            "The repartition topics form a cycle, and none of them has a partition count.");
            writers = std::move(waiting);
        }
        for (const std::string_view topic : repartition_topics_)
            if (decided_partitions(topic) == 0)
                return fail(Errc::invalid, fmt::format("No subtopology writes the repartition topic {}.", topic));
        return {};
    }

    /// Returns false if a sink has no count, and none of the writer's inputs has one yet.
    bool size_sinks(const Subtopology& writer) {
        std::int32_t widest = 0;
        for (const protocol::Text& topic : writer.source_topics) widest = std::max(widest, existing_partitions(topic));
        for (const InternalTopic& topic : writer.repartition_source_topics)
            widest = std::max(widest, decided_partitions(topic.name));
        for (const protocol::Text& sink : writer.repartition_sink_topics) {
            if (decided_partitions(sink) > 0) continue;
            if (widest == 0) return false;
            decide(sink, widest);
        }
        return true;
    }

    static Result<std::set<std::string_view>> topics_of(const Subtopology& subtopology, const CopartitionGroup& group) {
        const auto are_within = [](const std::vector<std::int16_t>& indexes, std::size_t size) {
            return std::ranges::all_of(indexes, [&](std::int16_t at) { return at >= 0 && std::cmp_less(at, size); });
        };
        if (!are_within(group.source_topics, subtopology.source_topics.size()) ||
            !are_within(group.repartition_source_topics, subtopology.repartition_source_topics.size()))
            return fail(Errc::invalid, fmt::format("A copartition group of subtopology {} refers to an unknown topic.",
                                                   subtopology.subtopology_id));
        std::set<std::string_view> topics;
        for (const std::int16_t at : group.source_topics) topics.insert(subtopology.source_topics[at].view());
        for (const std::int16_t at : group.repartition_source_topics)
            topics.insert(subtopology.repartition_source_topics[at].name.view());
        return topics;
    }

    /// Gives the topics one partition count: that of the topics whose count cannot change, otherwise the highest.
    void copartition(const std::set<std::string_view>& topics) {
        std::string_view model;
        std::int32_t widest = 0;
        for (const std::string_view topic : topics) {
            widest = std::max(widest, partitions_of(topic));
            if (repartition_topics_.contains(topic) && !fixed_topics_.contains(topic)) continue;
            if (model.empty()) model = topic;
            if (partitions_of(topic) != partitions_of(model))
                return report_partitioning(
                    fmt::format("Topics {} and {} are copartitioned, but have {} and {} partitions.", model, topic,
                                partitions_of(model), partitions_of(topic)));
        }
        const std::int32_t partitions = model.empty() ? widest : partitions_of(model);
        for (const std::string_view topic : topics)
            if (repartition_topics_.contains(topic) && !fixed_topics_.contains(topic)) decide(topic, partitions);
    }

    /// A subtopology has as many tasks and changelog partitions as its widest input.
    Result<> count_tasks() {
        std::int64_t total = 0;
        for (const Subtopology* subtopology : subtopologies_) {
            std::int32_t tasks = 0;
            for (const std::string_view topic : inputs_of(*subtopology)) tasks = std::max(tasks, partitions_of(topic));
            if (tasks == 0)
                return fail(Errc::invalid, fmt::format("Subtopology {} reads no topic.", subtopology->subtopology_id));
            layout_.task_counts.emplace(subtopology->subtopology_id.str(), tasks);
            for (const InternalTopic& topic : subtopology->state_changelog_topics) decide(topic.name, tasks);
            total += tasks;
        }
        if (total > max_tasks)
            report_partitioning(fmt::format("The topology has {} tasks; the limit is {}.", total, max_tasks));
        return {};
    }

    void find_missing_internal_topics() {
        std::map<std::string_view, const InternalTopic*> internal;
        for (const auto& [id, subtopology] : topology_.by_id())
            for (const auto* topics : {&subtopology->repartition_source_topics, &subtopology->state_changelog_topics})
                for (const InternalTopic& topic : *topics) internal.insert_or_assign(topic.name.view(), &topic);
        std::set<std::string_view> missing;
        for (const auto& [name, topic] : internal) {
            const std::int32_t existing = existing_partitions(name);
            if (existing == 0) {
                missing.insert(name);
            } else if (existing != decided_partitions(name)) {
                return report_partitioning(fmt::format("Internal topic {} has {}, but the topology needs {}.", name,
                                                       counted(existing, "partition"), decided_partitions(name)));
            }
        }
        if (missing.empty()) return;
        for (const std::string_view name : missing) layout_.missing_topics.push_back(creatable(*internal.at(name)));
        layout_.problem = Problem{StreamsStatus::missing_internal_topics,
                                  fmt::format("Internal topics are missing: {}", summary_of(missing))};
    }

    protocol::CreateTopicsRequest::CreatableTopic creatable(const InternalTopic& topic) const {
        constexpr std::int16_t default_replicas = -1;
        protocol::CreateTopicsRequest::CreatableTopic result;
        result.name = topic.name.owned();
        result.num_partitions = decided_partitions(topic.name);
        result.replication_factor = topic.replication_factor == 0 ? default_replicas : topic.replication_factor;
        for (const auto& config : topic.topic_configs) {
            auto& setting = result.configs.emplace_back();
            setting.name = config.key.owned();
            setting.value = config.value.owned();
        }
        return result;
    }

    const Topology& topology_;
    const metadata::Image& image_;
    std::vector<const Subtopology*> subtopologies_;
    std::set<std::string_view> repartition_topics_;
    std::set<std::string_view> fixed_topics_;  ///< repartition topics whose count the application sets
    Layout layout_;
};

}  // namespace

Result<Layout> lay_out(const Topology& topology, const metadata::Image& image) {
    return Planner(topology, image).run();
}

}  // namespace moldau::coordinator::streams
