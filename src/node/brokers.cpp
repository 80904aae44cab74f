#include <algorithm>

#include <moldau/node/brokers.h>

namespace moldau::node {

std::vector<ToldNode> brokers_at(const metadata::Image& image, std::string_view listener, Fenced fenced) {
    std::vector<ToldNode> told;
    for (const auto& [id, broker] : image.brokers) {
        if (broker.fenced && fenced == Fenced::left_out) continue;
        if (const auto* endpoint = broker.find_endpoint(listener))
            told.push_back({id, endpoint->host, endpoint->port, broker.rack, broker.fenced});
    }
    return told;
}

std::vector<ToldNode> controllers_at(const metadata::Image& image, std::string_view listener) {
    std::vector<ToldNode> told;
    for (const auto& [id, controller] : image.controllers)
        for (const auto& endpoint : controller.endpoints)
            if (endpoint.name == listener) told.push_back({id, endpoint.host, endpoint.port, std::nullopt, false});
    return told;
}

void add_observing_controllers(protocol::DescribeQuorumResponse& quorum, const metadata::Image& image) {
    for (const auto& observer : quorum.topics.front().partitions.front().observers) {
        const metadata::ControllerRegistration* controller = image.controllers.find(observer.replica_id);
        // A voter that was formatted anew observes with another directory.
        const bool is_told = std::ranges::any_of(
            quorum.nodes, [&observer](const auto& node) { return node.node_id == observer.replica_id; });
        if (controller == nullptr || is_told) continue;
        auto& node = quorum.nodes.emplace_back();
        node.node_id = observer.replica_id;
        for (const metadata::Endpoint& endpoint : controller->endpoints)
            node.listeners.push_back(
                {.name = protocol::Text(endpoint.name), .host = protocol::Text(endpoint.host), .port = endpoint.port});
    }
}

bool is_alive(const metadata::Image& image, NodeId id) {
    const auto* broker = image.find_broker(id);
    return broker != nullptr && !broker->fenced;
}

NodeId told_controller(const metadata::Image& image) {
    for (const auto& [id, broker] : image.brokers)
        if (!broker.fenced) return id;
    return no_node;
}

bool has_other_active_broker(const metadata::Image& image, NodeId self) {
    return std::ranges::any_of(image.brokers,
                               [self](const auto& broker) { return broker.first != self && broker.second.active(); });
}

}  // namespace moldau::node
