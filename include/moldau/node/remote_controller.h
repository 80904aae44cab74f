#pragma once
// Asks the active controller while that is another node. Owned by ActiveController, on the first shard.

#include <functional>
#include <map>
#include <memory>

#include <moldau/net/channel.h>
#include <moldau/node/controller_refusal.h>

namespace moldau::node {

/// Refers to a request of any type, and to the place for its response.
class RemoteCall {
 public:
    template <class Request>
    RemoteCall(const Request& request, Request::Response& response)
        : request_(request), response_(&response), take_(&take_as<typename Request::Response>) {}

    const net::AnyRequest& request() const { return request_; }
    /// Decodes the response. Returns false if its sender is not the active controller.
    Result<bool> take(const net::RawResponse& exchange) const { return take_(response_, exchange); }

 private:
    template <class Response>
    static Result<bool> take_as(void* place, const net::RawResponse& exchange) {
        protocol::Reader reader(exchange.answer.body());
        reader.copy_text();
        Response& response = *static_cast<Response*>(place);
        response = Response::decode(reader, exchange.version);
        MOLDAU_CHECK(reader.finish(Response::message_name));
        return !is_refused_by_former_controller(response);
    }

    net::AnyRequest request_;
    void* response_;
    Result<bool> (*take_)(void* place, const net::RawResponse& exchange);
};

class RemoteController {
 public:
    /// The leader of the metadata quorum, as this node knows it.
    struct Leader {
        NodeId id = no_node;  ///< no_node: not known
        runtime::Endpoint endpoint = {};

        friend bool operator==(const Leader&, const Leader&) = default;
    };

    RemoteController(runtime::Transport& transport, runtime::Shard& shard, NodeId self,
                     std::shared_ptr<net::RemoteNodes> nodes)
        : transport_(transport), shard_(shard), self_(self), nodes_(std::move(nodes)), changed_(shard), gate_(shard) {}

    void on_leader(Leader leader);
    const Leader& leader() const { return leader_; }

    /// Asks until a controller has answered or `deadline` has come: a request may be made more than once. Errors:
    /// would_block if this node leads now: ask it instead; timed_out; closed when this node stops; unsupported; denied.
    /// `origin`: the client whose request it is; null for this node's own.
    runtime::Task<Result<>> ask(RemoteCall call, runtime::TimePoint deadline, const net::Origin* origin);

    /// Tells those who wait that there is no answer.
    void give_up();
    /// The same; completes when nobody waits any more.
    runtime::Task<void> close();

 private:
    /// Answers come in the order of the requests, and some take long: those that must not wait have their own line.
    enum class Line : std::uint8_t { heartbeats, partitions, others };
    static Line line_of(std::int16_t api_key);
    std::shared_ptr<net::Channel> channel(Line line);
    static runtime::TimePoint end_of_attempt(runtime::TimePoint now, runtime::TimePoint deadline);
    /// Returns the error of a call that has reached its deadline.
    /// `reason`: why the leader has not answered; empty if there is none that runs.
    std::unexpected<Error> in_vain(const std::string& reason) const;

    runtime::Transport& transport_;
    runtime::Shard& shard_;
    const NodeId self_;
    const std::shared_ptr<net::RemoteNodes> nodes_;
    Leader leader_;
    std::map<Line, std::shared_ptr<net::Channel>> channels_;
    bool closed_ = false;
    runtime::Signal changed_;
    runtime::Gate gate_;
};

}  // namespace moldau::node
