#include <algorithm>

#include <moldau/metadata/feature_levels.h>
#include <moldau/metadata/image.h>

namespace moldau::metadata {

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
