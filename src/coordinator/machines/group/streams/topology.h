#pragma once
// The topology of a Kafka Streams application: its subtopologies, and the topics that each reads and writes. Immutable.

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <moldau/protocol/messages/streams_group_heartbeat.h>
#include <moldau/protocol/records/streams_group_topology_value.h>

namespace moldau::coordinator::streams {

/// Bounds of a topology, which limit the time and memory of one heartbeat.
inline constexpr std::size_t max_subtopologies = 1'000;
inline constexpr std::size_t max_topic_references = 20'000;
inline constexpr std::size_t max_subtopology_id_bytes = 249;

using RequestedTopology = protocol::StreamsGroupHeartbeatRequest::Topology;
using Subtopology = protocol::StreamsGroupTopologyValue::Subtopology;
using InternalTopic = protocol::StreamsGroupTopologyValue::TopicInfo;

/// Returns why no group can have this topology, or nullopt.
std::optional<std::string> find_defect(const RequestedTopology& topology);

/// Returns the source topics and the repartition topics that the subtopology reads. Borrows from it.
std::set<std::string_view> inputs_of(const Subtopology& subtopology);

class Topology {
 public:
    /// Both copy their argument.
    explicit Topology(const RequestedTopology& requested);
    explicit Topology(const protocol::StreamsGroupTopologyValue& stored);
    Topology(const Topology&) = delete;
    Topology& operator=(const Topology&) = delete;

    std::int32_t epoch() const { return record_.epoch; }
    const protocol::StreamsGroupTopologyValue& record() const { return record_; }
    const std::map<std::string_view, const Subtopology*>& by_id() const { return by_id_; }
    /// Returns the subtopology that reads the topic, or null.
    const Subtopology* reader_of(std::string_view topic) const;
    /// The inputs and changelogs of all subtopologies.
    const std::set<std::string_view>& required_topics() const { return required_topics_; }

    /// The order of the subtopologies does not count.
    bool operator==(const Topology& other) const;

 private:
    void index();

    protocol::StreamsGroupTopologyValue record_;  ///< owns its texts; the indexes borrow from it
    std::map<std::string_view, const Subtopology*> by_id_;
    std::map<std::string_view, const Subtopology*> readers_;
    std::set<std::string_view> required_topics_;
};

}  // namespace moldau::coordinator::streams
