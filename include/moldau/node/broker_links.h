#pragma once
// Connections to the other brokers, for requests that brokers send to each other: markers of transactions, and
// partitions that are added to them. Owned by the node, one a shard.
//
// These requests wait for commits, and a connection delivers its responses in order. So each call gets a connection of
// its own from a pool, and a stuck partition delays no other call. Calls share connections only once the pool is full.

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include <moldau/metadata/image.h>
#include <moldau/net/channel.h>

namespace moldau::node {

class BrokerLinks {
 public:
    /// `image`: returns the metadata as this shard sees it.
    BrokerLinks(runtime::Transport& transport, runtime::Shard& shard, std::shared_ptr<net::RemoteNodes> nodes,
                std::string listener, std::function<std::shared_ptr<const metadata::Image>()> image)
        : transport_(transport),
          shard_(shard),
          nodes_(std::move(nodes)),
          listener_(std::move(listener)),
          image_(std::move(image)),
          gate_(shard) {}

    /// Sends `request` and waits for the answer. Errors: as of net::Channel::call(); not_found if the broker is not
    /// registered; closed when this node stops.
    template <class Request>
    runtime::Task<Result<net::Reply<typename Request::Response>>> call(NodeId broker, const Request& request,
                                                                       runtime::TimePoint deadline,
                                                                       std::int16_t min_version = 0) {
        const auto hold = gate_.enter();
        if (!hold) co_return fail(Errc::closed, "this node stops");
        const std::shared_ptr<Link> link = choose_link(broker);
        if (!link) co_return fail(Errc::not_found, fmt::format("broker {} is not there", broker));
        if (link->calls++ == 0) link->last_progress = shard_.now();
        auto reply = co_await link->channel->call(request, deadline, min_version);
        --link->calls;
        link->last_progress = shard_.now();
        co_return reply;
    }

    /// Returns links to the same brokers, with connections of their own.
    std::unique_ptr<BrokerLinks> another() const {
        return std::make_unique<BrokerLinks>(transport_, shard_, nodes_, listener_, image_);
    }

    /// Lets the calls that wait for this broker fail. Later calls connect again.
    void abandon(NodeId broker);
    /// Calls that wait fail. Completes when there are none any more.
    runtime::Task<void> close();

 private:
    struct Link {
        std::unique_ptr<net::Channel> channel;
        std::size_t calls = 0;               ///< in progress
        runtime::TimePoint last_progress{};  ///< since then the oldest call has been the next to get a response
    };

    /// Returns null if the broker has no endpoint.
    std::shared_ptr<Link> choose_link(NodeId broker);

    runtime::Transport& transport_;
    runtime::Shard& shard_;
    const std::shared_ptr<net::RemoteNodes> nodes_;
    const std::string listener_;
    const std::function<std::shared_ptr<const metadata::Image>()> image_;
    std::map<NodeId, std::vector<std::shared_ptr<Link>>> pools_;
    runtime::Gate gate_;
};

}  // namespace moldau::node
