#pragma once
// Members of a streams group that act as Kafka Streams does, beside a machine in memory.

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <moldau/coordinator/streams_status.h>

#include "consumer_world.h"

namespace moldau::coordinator {

using StreamsRequest = protocol::StreamsGroupHeartbeatRequest;
using StreamsResponse = protocol::StreamsGroupHeartbeatResponse;
/// Tasks as Kafka Streams names them: "1_0" is partition 0 of subtopology 1.
using TaskNames = std::set<std::string>;

template <class TaskIds>
TaskNames task_names(const std::vector<TaskIds>& list) {
    TaskNames names;
    for (const TaskIds& ids : list)
        for (const PartitionIndex index : ids.partitions)
            names.insert(fmt::format("{}_{}", ids.subtopology_id, index.value()));
    return names;
}

inline std::vector<StreamsRequest::TaskIds> task_ids(const TaskNames& names) {
    std::vector<StreamsRequest::TaskIds> list;
    for (const std::string& name : names) {
        const std::string subtopology = name.substr(0, name.find('_'));
        if (list.empty() || list.back().subtopology_id != subtopology) list.emplace_back().subtopology_id = subtopology;
        list.back().partitions.emplace_back(std::stoi(name.substr(subtopology.size() + 1)));
    }
    return list;
}

inline StreamsRequest::TopicInfo internal_topic(const std::string& name, std::int32_t partitions = 0) {
    StreamsRequest::TopicInfo topic;
    topic.name = name;
    topic.partitions = partitions;
    return topic;
}

inline StreamsRequest::Subtopology& add_subtopology(StreamsRequest::Topology& topology) {
    const std::string id = std::to_string(topology.subtopologies.size());
    StreamsRequest::Subtopology& subtopology = topology.subtopologies.emplace_back();
    subtopology.subtopology_id = id;
    return subtopology;
}

/// Subtopology 0 reads `lines` and writes `words`. Subtopology 1 reads `words` and has the changelog `counts`.
inline StreamsRequest::Topology word_count() {
    StreamsRequest::Topology topology;
    auto& splitter = add_subtopology(topology);
    splitter.source_topics = {"lines"};
    splitter.repartition_sink_topics = {"words"};
    auto& counter = add_subtopology(topology);
    counter.repartition_source_topics = {internal_topic("words")};
    counter.state_changelog_topics = {internal_topic("counts")};
    return topology;
}

inline std::set<StreamsStatus> statuses_of(const StreamsResponse& response) {
    std::set<StreamsStatus> statuses;
    for (const auto& status : *response.status) statuses.insert(static_cast<StreamsStatus>(status.status_code));
    return statuses;
}

/// A thread of Kafka Streams. It runs the tasks that it is given, and reports them when they have changed.
struct StreamThread {
    std::string id;
    std::string process = id;
    std::optional<std::string> instance{};
    std::optional<std::uint16_t> port{};  ///< of interactive queries
    std::int32_t epoch = 0;
    std::int32_t endpoint_epoch = 0;
    TaskNames active{};
    TaskNames standby{};
    bool reports_tasks = true;

    void lose_tasks() {
        epoch = 0;
        active.clear();
        standby.clear();
    }
};

class StreamsWorld : public ConsumerWorld {
 public:
    static constexpr std::int32_t rebalance_timeout_ms = 20'000;

    /// Options with which a group is assigned at once.
    static GroupOptions prompt(std::int32_t standby_replicas = 0) {
        GroupOptions result;
        result.streams.initial_delay_ms = 0;
        result.streams.assignment_interval.default_ms = 0;
        result.streams.standby_replicas = standby_replicas;
        return result;
    }

    explicit StreamsWorld(const GroupOptions& with = prompt()) : ConsumerWorld(with) { set_partitions(2); }

    void set_partitions(int count) { set_topics({{"lines", count}, {"words", count}, {"counts", count}}); }
    void set_group_setting(const std::string& key, const std::string& value) {
        metadata::ConfigMap settings;
        settings.set(key, value);
        metadata::Image changed = *image;
        changed.configs.set({metadata::ResourceType::group, group}, settings);
        image = std::make_shared<const metadata::Image>(std::move(changed));
    }

    StreamsRequest heartbeat_of(const StreamThread& thread) const {
        StreamsRequest request;
        request.group_id = group;
        request.member_id = thread.id;
        request.member_epoch = thread.epoch;
        request.endpoint_information_epoch = thread.endpoint_epoch;
        if (thread.instance) request.instance_id = Text(*thread.instance);
        if (thread.epoch == 0) {
            request.rebalance_timeout_ms = rebalance_timeout_ms;
            request.topology = topology;
            request.process_id = Text(thread.process);
            if (thread.port) request.user_endpoint = StreamsRequest::Endpoint{"host", *thread.port};
        }
        if (thread.epoch == 0 || thread.reports_tasks) {
            request.active_tasks = task_ids(thread.active);
            request.standby_tasks = task_ids(thread.standby);
            request.warmup_tasks.emplace();
        }
        return request;
    }
    StreamsHeartbeatAnswer submit(const StreamsRequest& request) { return call<StreamsHeartbeatAnswer>(request, 1); }
    ErrorCode error_of(const StreamsRequest& request) { return submit(request).response.error_code; }

    static void receive(StreamThread& thread, const StreamsResponse& response) {
        thread.reports_tasks = response.error_code != ErrorCode::none || response.active_tasks;
        if (response.error_code == ErrorCode::fenced_member_epoch ||
            response.error_code == ErrorCode::unknown_member_id || response.error_code == ErrorCode::group_id_not_found)
            thread.lose_tasks();
        if (response.error_code != ErrorCode::none) return;
        thread.epoch = response.member_epoch;
        thread.endpoint_epoch = response.endpoint_information_epoch;
        if (!response.active_tasks) return;
        thread.active = task_names(*response.active_tasks);
        thread.standby = task_names(*response.standby_tasks);
    }
    StreamsResponse step(StreamThread& thread) {
        StreamsResponse response = submit(heartbeat_of(thread)).response;
        receive(thread, response);
        return response;
    }
    /// The threads send heartbeats until the group is stable.
    void stabilize(const std::vector<StreamThread*>& threads) {
        for (int round = 0; round < 5; ++round)
            for (StreamThread* thread : threads) EXPECT_EQ(step(*thread).error_code, ErrorCode::none);
        EXPECT_EQ(streams_state(), "Stable");
    }
    ErrorCode quit(StreamThread& thread, std::int32_t epoch = -1) {
        thread.epoch = epoch;
        const ErrorCode error = error_of(heartbeat_of(thread));
        thread.lose_tasks();
        return error;
    }

    DescribedStreamsGroup describe_streams() { return call<DescribedStreamsGroup>(DescribeStreamsGroup{group}, 1); }
    std::string streams_state() { return describe_streams().group_state.str(); }
    ErrorCode commit_as(const StreamThread& thread, std::int32_t epoch, const std::string& topic, int partition) {
        return commit(topic, partition, 7, {.member = thread.id, .generation = epoch, .version = 9});
    }

    StreamsRequest::Topology topology = word_count();
};

}  // namespace moldau::coordinator
