#include <algorithm>

#include <moldau/metadata/feature_levels.h>
#include <moldau/metadata/image.h>
#include <moldau/metadata/topic_name.h>

namespace moldau::metadata {

PartitionMarks PartitionMarks::candidate(NodeId broker) {
    constexpr unsigned states = 4;
    constexpr unsigned bits = 64;
    const unsigned bit = states + static_cast<unsigned>(broker.value()) % (2 * bits - states);
    return bit < bits ? PartitionMarks{std::uint64_t{1} << bit} : PartitionMarks{0, std::uint64_t{1} << (bit - bits)};
}

PartitionMarks PartitionMarks::of(const Partition& partition) {
    PartitionMarks marks;
    if (partition.leader == no_node) marks = leaderless();
    if (partition.replicas.empty() || partition.leader != partition.replicas.front()) marks = marks | displaced();
    if (!partition.elr.empty() || !partition.last_known_elr.empty()) marks = marks | with_eligible_leaders();
    if (!partition.adding_replicas.empty() || !partition.removing_replicas.empty()) marks = marks | moving();
    for (const NodeId broker : partition.isr) marks = marks | candidate(broker);
    for (const NodeId broker : partition.elr) marks = marks | candidate(broker);
    return marks;
}

PartitionMarks PartitionMarks::of(const TopicPtr& topic) {
    return topic->partitions.marks();
}

bool announces(const std::vector<SupportedFeature>& features, std::string_view name) {
    return std::ranges::count(features, name, &SupportedFeature::name) > 0;
}

const Endpoint* BrokerRegistration::find_endpoint(std::string_view listener) const {
    const auto found = std::ranges::find(endpoints, listener, &Endpoint::name);
    return found == endpoints.end() ? nullptr : &*found;
}

std::int16_t Image::feature_level(std::string_view name) const {
    const std::int16_t* level = features.find(name);
    return level == nullptr ? std::int16_t{0} : *level;
}

std::int16_t Image::metadata_version() const {
    return feature_level(metadata_version_feature);
}

TopicPtr Image::find_topic(std::string_view name) const {
    const TopicPtr* topic = topics_by_name.find(name);
    return topic == nullptr ? nullptr : *topic;
}

TopicPtr Image::find_topic(const TopicId& id) const {
    const TopicPtr* topic = topics_by_id.find(id);
    return topic == nullptr ? nullptr : *topic;
}

std::optional<std::string_view> Image::find_similar_name(std::string_view name) const {
    const std::string prefix = collision_key(name) + ' ';
    const auto found = similar_names.lower_bound(prefix);
    if (found == similar_names.end() || !found->first.starts_with(prefix)) return std::nullopt;
    return std::string_view(found->first).substr(prefix.size());
}

const Partition* Image::find_partition(const TopicId& id, PartitionIndex index) const {
    const TopicPtr* topic = topics_by_id.find(id);
    return topic == nullptr ? nullptr : (*topic)->partitions.find(index);
}

const ConfigMap& Image::configs_of(const ConfigResource& resource) const {
    static const ConfigMap nothing;
    const ConfigMap* found = configs.find(resource);
    return found == nullptr ? nothing : *found;
}

const std::string* Image::find_config(const ConfigResource& resource, std::string_view key) const {
    const ConfigMap* found = configs.find(resource);
    return found == nullptr ? nullptr : found->find(key);
}

}  // namespace moldau::metadata
