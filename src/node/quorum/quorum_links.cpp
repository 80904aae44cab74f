#include "quorum_links.h"

#include <type_traits>
#include <utility>

#include <moldau/metrics/shard_metrics.h>

namespace moldau::node {
namespace {

using runtime::Task;

/// The first version of Vote that can ask without binding anybody.
constexpr std::int16_t first_version_with_pre_vote = 2;

template <class Request>
std::int16_t min_version_of(const Request& request) {
    if constexpr (std::is_same_v<Request, protocol::VoteRequest>)
        if (request.topics.front().partitions.front().pre_vote) return first_version_with_pre_vote;
    return 0;
}

}  // namespace

QuorumLinks::QuorumLinks(runtime::Transport& transport, runtime::Shard& shard, std::shared_ptr<net::RemoteNodes> nodes,
                         runtime::Duration request_timeout, Listener listener)
    : transport_(transport),
      shard_(shard),
      nodes_(std::move(nodes)),
      request_timeout_(request_timeout),
      listener_(std::move(listener)),
      gate_(shard) {}

void QuorumLinks::send(raft::Message request) {
    if (auto hold = gate_.enter()) runtime::spawn(shard_, exchange(std::move(request), std::move(hold)));
}

Task<void> QuorumLinks::exchange(raft::Message request, runtime::Gate::Hold hold) {
    const std::shared_ptr<net::Channel> channel = channel_to(request);
    co_await std::visit([&](const auto& body) { return ask(channel, request, body); },
                        std::get<raft::Request>(request.body));
    (void)hold;
}

template <class Request>
Task<void> QuorumLinks::ask(std::shared_ptr<net::Channel> channel, const raft::Message& message,
                            const Request& request) {
    using Response = typename Request::Response;
    const auto deadline = runtime::after(shard_.now(), request_timeout_);
    shard_.metrics().quorum_requests.add();
    auto reply = co_await channel->call(request, deadline, min_version_of(request));
    if (closed_) co_return;
    raft::Message answer{
        .peer = message.peer, .correlation = message.correlation, .body = raft::Response(), .address = message.address};
    if (reply) {
        shard_.metrics().quorum_responses.add();
        if (reply->message.error_code == protocol::ErrorCode::inconsistent_cluster_id) channel->reconnect();
        answer.body = raft::Response(std::move(reply->message));
    } else if (reply.error().code == Errc::unsupported) {
        Response refused;
        refused.error_code = protocol::ErrorCode::unsupported_version;
        answer.body = raft::Response(std::move(refused));
    } else {
        // While the channel backs off, its last refusal may be out of date.
        const bool is_refused = reply.error().code == Errc::closed && channel->is_refused();
        try_next_address(message.peer);
        listener_.on_failure(message.peer, message.correlation, is_refused && channel->was_connected());
        co_return;
    }
    listener_.on_answer(answer);
}

std::shared_ptr<net::Channel> QuorumLinks::channel_to(const raft::Message& request) {
    const runtime::Endpoint named{request.address.host, request.address.port};
    Link& link = links_[request.peer];
    if (link.named != named) link.named = link.chosen = named;
    if (!link.channel || link.channel->endpoint() != link.chosen)
        link.channel = std::make_shared<net::Channel>(transport_, shard_, nodes_,
                                                      net::RemoteNode{.role = net::NodeRole::controller,
                                                                      .id = request.peer,
                                                                      .endpoint = link.chosen,
                                                                      .check_cluster = false,
                                                                      .is_quorum_link = true});
    return link.channel;
}

// A channel verifies the id of its peer, so a wrong guess only fails.
void QuorumLinks::try_next_address(NodeId peer) {
    Link& link = links_[peer];
    const auto others = peer >= NodeId(0) ? listener_.other_addresses() : std::span<const raft::Endpoint>();
    const std::size_t turn = link.failures++ % (others.size() + 1);
    link.chosen = turn < others.size() ? runtime::Endpoint{others[turn].host, others[turn].port} : link.named;
}

Task<void> QuorumLinks::close(runtime::TimePoint deadline) {
    if (co_await gate_.close(deadline)) co_return;
    closed_ = true;
    for (const auto& [peer, link] : links_) link.channel->close();
    co_await gate_.close();
}

}  // namespace moldau::node
