// The invariants of the controller. They hold after each batch, because a failover may cut a decision short.

#include <algorithm>

#include <moldau/base/assert.h>
#include <moldau/controller/controller.h>
#include <moldau/metadata/topic_name.h>

#include "replicas.h"

namespace moldau::controller {
namespace {

bool are_distinct_nodes(const std::vector<NodeId>& nodes) {
    return std::ranges::all_of(nodes,
                               [&](NodeId node) { return node >= NodeId(0) && std::ranges::count(nodes, node) == 1; });
}

void assert_partition(const metadata::Image& image, const metadata::Partition& partition) {
    MOLDAU_ASSERT(are_distinct_nodes(partition.replicas));
    MOLDAU_ASSERT(are_distinct_nodes(partition.isr) && contains_all(partition.replicas, partition.isr));
    MOLDAU_ASSERT(are_distinct_nodes(partition.elr) && contains_all(partition.replicas, partition.elr));
    for (const NodeId node : partition.elr) MOLDAU_ASSERT(!contains(partition.isr, node));
    // Both the end and the cancellation of a reassignment leave a replica.
    for (const auto* moving : {&partition.adding_replicas, &partition.removing_replicas})
        MOLDAU_ASSERT(contains_all(partition.replicas, *moving) && moving->size() < partition.replicas.size());
    MOLDAU_ASSERT(LeaderEpoch(0) <= partition.leader_epoch);
    MOLDAU_ASSERT(partition.leader_epoch.value() <= partition.partition_epoch);
    if (partition.leader == no_node) return;
    MOLDAU_ASSERT(contains(partition.isr, partition.leader));
    const metadata::BrokerRegistration* leader = image.find_broker(partition.leader);
    MOLDAU_ASSERT(leader != nullptr && !leader->fenced);
}

void assert_topic(const metadata::Image& image, const metadata::Topic& topic) {
    MOLDAU_ASSERT(image.find_topic(topic.id).get() == &topic && !topic.partitions.empty());
    PartitionIndex expected{0};
    for (const auto& [index, partition] : topic.partitions) {
        MOLDAU_ASSERT(index == expected);
        ++expected;
        assert_partition(image, partition);
    }
}

}  // namespace

void Controller::check_invariants() const {
    const metadata::Image& state = image();
    MOLDAU_ASSERT(state.topics_by_name.size() == state.topics_by_id.size());
    std::size_t similar_names = 0;
    for (const auto& [name, topic] : state.topics_by_name) {
        MOLDAU_ASSERT(name == topic->name);
        assert_topic(state, *topic);
        if (!metadata::has_collision_characters(name)) continue;
        MOLDAU_ASSERT(state.find_similar_name(name).has_value());
        ++similar_names;
    }
    MOLDAU_ASSERT(similar_names == state.similar_names.size());
    for (const auto& [id, broker] : state.brokers) {
        MOLDAU_ASSERT(id == broker.id);
        MOLDAU_ASSERT(broker.fenced || next_session_deadline_ms());
    }
    for (const auto& [resource, settings] : state.configs) {
        MOLDAU_ASSERT(!settings.empty());
        if (resource.type == metadata::ResourceType::topic)
            MOLDAU_ASSERT(state.find_topic(std::string_view(resource.name)) != nullptr);
    }
}

}  // namespace moldau::controller
