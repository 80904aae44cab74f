#include "registrations.h"

#include <moldau/metadata/feature_levels.h>
#include <moldau/metadata/node_kind.h>
#include <moldau/metadata/replication_defaults.h>
#include <moldau/metadata/retention_defaults.h>
#include <moldau/metadata/tiered_topics.h>

namespace moldau::node {
namespace {

void add_listeners(const std::vector<metadata::Endpoint>& endpoints, auto& request) {
    for (const metadata::Endpoint& endpoint : endpoints) {
        auto& listener = request.listeners.emplace_back();
        listener.name = protocol::Text(endpoint.name);
        listener.host = protocol::Text(endpoint.host);
        listener.port = endpoint.port;
        listener.security_protocol = endpoint.security_protocol;
    }
}

void add_features(const NodeOptions& options, auto& request) {
    std::vector<metadata::SupportedFeature> features = metadata::registered_features();
    features.push_back({std::string(metadata::moldau_feature), 0, 1});
    // Release 0.6 rejects some settings unless all nodes announce these.
    for (const char* name :
         {"moldau.mirror.checks", "moldau.teams", "moldau.protection", "moldau.tables.hold", "moldau.tables.options"})
        features.push_back({name, 0, 1});
    features.push_back({metadata::announce_retention_defaults(options.file), 0, 1});
    features.push_back({metadata::announce_replication_defaults(options.file), 0, 1});
    for (const std::string& name : options.further_features) features.push_back({name, 0, 1});
    if (metadata::has_remote_storage(options.file)) features.push_back({std::string(metadata::tiering_feature), 0, 1});
    for (const metadata::SupportedFeature& supported : features) {
        auto& feature = request.features.emplace_back();
        feature.name = protocol::Text(supported.name);
        feature.min_supported_version = supported.min_version;
        feature.max_supported_version = supported.max_version;
    }
}

}  // namespace

protocol::ControllerRegistrationRequest controller_registration(const NodeOptions& options, const Uuid& incarnation) {
    protocol::ControllerRegistrationRequest request;
    request.controller_id = options.id;
    request.incarnation_id = incarnation;
    add_listeners(options.controller_endpoints, request);
    add_features(options, request);
    return request;
}

protocol::BrokerRegistrationRequest broker_registration(const NodeOptions& options, const Uuid& incarnation,
                                                        const std::string& cluster_id) {
    protocol::BrokerRegistrationRequest request;
    request.broker_id = options.id;
    request.cluster_id = protocol::Text(cluster_id);
    request.incarnation_id = incarnation;
    request.rack.reset();
    if (options.rack) request.rack = protocol::Text(*options.rack);
    add_listeners(options.advertised, request);
    add_features(options, request);
    return request;
}

protocol::AssignReplicasToDirsRequest assignment_of(std::span<const PartitionKey> replicas, const Uuid& directory,
                                                    NodeId broker, BrokerEpoch epoch) {
    protocol::AssignReplicasToDirsRequest request;
    request.broker_id = broker;
    request.broker_epoch = epoch;
    auto& target = request.directories.emplace_back();
    target.id = directory;
    for (const auto& [topic, index] : replicas) {
        if (target.topics.empty() || target.topics.back().topic_id != topic)
            target.topics.emplace_back().topic_id = topic;
        target.topics.back().partitions.emplace_back().partition_index = index;
    }
    return request;
}

}  // namespace moldau::node
