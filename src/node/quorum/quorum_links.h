#pragma once
// Carries raft's requests to the other members of the metadata quorum and brings the answers back. Owned by the raft
// driver, on its shard. One connection a member; raft has one request at a time under way on each.

#include <functional>
#include <map>
#include <memory>
#include <span>

#include <moldau/net/channel.h>
#include <moldau/raft/messages.h>

namespace moldau::node {

class QuorumLinks {
 public:
    struct Listener {
        /// Texts and records borrow from bytes that live during the call.
        std::function<void(const raft::Message& answer)> on_answer;
        /// `is_refused`: nobody listens there any more, though a connection was made before.
        std::function<void(NodeId peer, std::uint64_t correlation, bool is_refused)> on_failure;
        /// Returns the addresses at which to look for a member that does not respond at its own.
        std::function<std::span<const raft::Endpoint>()> other_addresses;
    };

    QuorumLinks(runtime::Transport& transport, runtime::Shard& shard, std::shared_ptr<net::RemoteNodes> nodes,
                runtime::Duration request_timeout, Listener listener);

    /// Sends a request. Exactly one call of the listener follows, unless the links are closed before.
    void send(raft::Message request);

    /// Completes when no request is under way any more. Those that are not answered until then are given up at
    /// `deadline`.
    runtime::Task<void> close(runtime::TimePoint deadline);

 private:
    runtime::Task<void> exchange(raft::Message request, runtime::Gate::Hold hold);
    template <class Request>
    runtime::Task<void> ask(std::shared_ptr<net::Channel> channel, const raft::Message& message,
                            const Request& request);
    std::shared_ptr<net::Channel> channel_to(const raft::Message& request);
    /// Chooses where the next request goes, after one has failed.
    void try_next_address(NodeId peer);

    struct Link {
        runtime::Endpoint named;   ///< by raft
        runtime::Endpoint chosen;  ///< that one, or one of the other addresses
        std::size_t failures = 0;
        std::shared_ptr<net::Channel> channel = nullptr;
    };

    runtime::Transport& transport_;
    runtime::Shard& shard_;
    const std::shared_ptr<net::RemoteNodes> nodes_;
    const runtime::Duration request_timeout_;
    const Listener listener_;
    std::map<NodeId, Link> links_;  ///< by member or number of a bootstrap server
    bool closed_ = false;
    runtime::Gate gate_;
};

}  // namespace moldau::node
