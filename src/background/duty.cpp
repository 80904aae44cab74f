#include <algorithm>

#include <moldau/background/duty.h>

namespace moldau::background {

bool has_duty(const metadata::Image& image, NodeId broker, std::string_view feature) {
    for (const auto& [id, each] : image.brokers)
        if (each.active() && (feature.empty() || announces(each.features, feature))) return id == broker;
    return false;
}

runtime::Endpoint own_endpoint(const node::NodeOptions& node) {
    const auto own = std::ranges::find(node.advertised, node.inter_broker_listener, &metadata::Endpoint::name);
    MOLDAU_ASSERT(own != node.advertised.end());
    return {own->host, own->port};
}

OwnClient::OwnClient(runtime::Shard& shard, const node::NodeOptions& node, runtime::Transport& local,
                     std::string_view client_id, runtime::Duration timeout)
    : connector(shard, local, node.broker_credentials), session(shard, connector, {{own_endpoint(node)}, timeout}) {
    connector.set_client_id(client_id);
}

}  // namespace moldau::background
