#include <moldau/metadata/image_difference.h>

namespace moldau::metadata {
namespace {

/// Calls `report` with each key that only one of the maps has, or whose values differ.
template <class Map, class Report>
void for_each_difference(const Map& before, const Map& after, Report report) {
    auto old = before.begin();
    auto now = after.begin();
    while (old != before.end() || now != after.end()) {
        if (now == after.end() || (old != before.end() && old->first < now->first)) {
            report(old->first);
            ++old;
        } else if (old == before.end() || now->first < old->first) {
            report(now->first);
            ++now;
        } else {
            if (!(old->second == now->second)) report(old->first);
            ++old;
            ++now;
        }
    }
}

}  // namespace

Delta difference(const Image& before, const Image& after) {
    Delta delta;
    for_each_difference(before.topics_by_id, after.topics_by_id, [&](const TopicId& id) {
        const TopicPtr old = before.find_topic(id);
        const TopicPtr now = after.find_topic(id);
        if (old && now && *old == *now) return;
        Delta::TopicChange& change = delta.topics[id];
        change.before = old;
        if (now)
            for_each_difference(old ? old->partitions : decltype(now->partitions){}, now->partitions,
                                [&change](PartitionIndex index) { change.partitions.insert(index); });
    });
    for_each_difference(before.configs, after.configs,
                        [&delta](const ConfigResource& resource) { delta.configs.insert(resource); });
    for_each_difference(before.brokers, after.brokers, [&delta](NodeId id) { delta.brokers.insert(id); });
    for_each_difference(before.controllers, after.controllers, [&delta](NodeId id) { delta.controllers.insert(id); });
    delta.features = !(before.features == after.features);
    delta.producer_ids = before.next_producer_id != after.next_producer_id;
    delta.client_quotas = !(before.client_quotas == after.client_quotas);
    delta.acls = !(before.acls == after.acls);
    delta.scram_credentials = !(before.scram_credentials == after.scram_credentials);
    delta.delegation_tokens = !(before.delegation_tokens == after.delegation_tokens);
    return delta;
}

}  // namespace moldau::metadata
