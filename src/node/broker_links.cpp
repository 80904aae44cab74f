#include <algorithm>

#include <moldau/node/broker_links.h>

namespace moldau::node {
namespace {

constexpr std::size_t max_links_per_broker = 16;

}  // namespace

std::shared_ptr<BrokerLinks::Link> BrokerLinks::choose_link(NodeId broker) {
    const auto image = image_();
    const metadata::BrokerRegistration* registration = image->find_broker(broker);
    const metadata::Endpoint* endpoint = registration == nullptr ? nullptr : registration->find_endpoint(listener_);
    if (endpoint == nullptr) return nullptr;
    const runtime::Endpoint at{endpoint->host, endpoint->port};
    std::vector<std::shared_ptr<Link>>& pool = pools_[broker];
    // A broker may come back at another address. Calls that wait for the former one end by themselves.
    if (!pool.empty() && pool.front()->channel->endpoint() != at) pool.clear();
    // Prefer the first links, so that the peer closes the others as idle after a burst.
    for (const std::shared_ptr<Link>& link : pool)
        if (link->calls == 0) return link;
    if (pool.size() == max_links_per_broker) return *std::ranges::max_element(pool, {}, &Link::last_progress);
    pool.push_back(std::make_shared<Link>());
    pool.back()->channel =
        std::make_unique<net::Channel>(transport_, shard_, nodes_, net::RemoteNode{net::NodeRole::broker, broker, at});
    return pool.back();
}

void BrokerLinks::abandon(NodeId broker) {
    if (const auto pool = pools_.extract(broker))
        for (const std::shared_ptr<Link>& link : pool.mapped()) link->channel->close();
}

runtime::Task<void> BrokerLinks::close() {
    for (const auto& [broker, pool] : pools_)
        for (const std::shared_ptr<Link>& link : pool) link->channel->close();
    co_await gate_.close();
}

}  // namespace moldau::node
