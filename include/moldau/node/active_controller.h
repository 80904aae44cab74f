#pragma once
// The way to the active controller, wherever it runs. Owned by the node. ask(), call() and decide_here() may be used on
// every shard.

#include <memory>
#include <utility>

#include <moldau/node/controller_driver.h>
#include <moldau/node/decision_shown.h>
#include <moldau/node/remote_controller.h>
#include <moldau/runtime/async.h>

namespace moldau::node {

class ActiveController {
 public:
    /// `first`: the shard that publishes the views.
    ActiveController(ControllerDriver& local, runtime::Transport& transport, runtime::Shard& first, NodeId self,
                     std::shared_ptr<net::RemoteNodes> nodes)
        : local_(local), first_(first), remote_(transport, first, self, std::move(nodes)), changed_(first) {}

    /// How long clients wait unless they say otherwise.
    static constexpr runtime::Duration default_patience = std::chrono::seconds(30);
    /// For requests of the node itself that nobody else waits for.
    static constexpr runtime::Duration unbounded = runtime::Duration::max();

    /// Answers as soon as the decision is committed. `more`: further arguments of the machine's handle(), which only a
    /// local controller can take. Errors as of ControllerDriver::ask() and RemoteController::ask().
    /// Requires: called on `home`; `request` outlives the call.
    template <class Request, class... More>
    runtime::Task<Result<typename Request::Response>> ask(runtime::Shard& home, const Request& request,
                                                          runtime::Duration timeout, More... more) {
        typename Request::Response response;
        auto done = co_await decide(home, local_.proposal_of(request, response, more...), {request, response}, timeout,
                                    nullptr);
        if (!done) co_return std::unexpected(std::move(done).error());
        co_return response;
    }

    /// For clients: answers once this node's views show what was decided, so that a client finds the topic that it has
    /// created. Errc::timed_out when they do not after `timeout`; the change stands all the same.
    /// `origin`: the client, whom a remote controller authorizes again; null for this node's own requests.
    template <class Request, class... More>
    runtime::Task<Result<typename Request::Response>> call(runtime::Shard& home, const Request& request,
                                                           runtime::Duration timeout,
                                                           const net::Origin* origin = nullptr, More... more) {
        typename Request::Response response;
        const auto shows_it = [&](const metadata::Image& image) {
            return is_shown(image, request, std::as_const(response));
        };
        auto done = co_await decide_and_show(home, local_.proposal_of(request, response, more...), {request, response},
                                             shows_it, timeout, origin);
        if (!done) co_return std::unexpected(std::move(done).error());
        co_return response;
    }

    /// For other nodes, which have views of their own. Errc::closed when this node is not the active controller.
    template <class Request, class... More>
    runtime::Task<Result<typename Request::Response>> decide_here(runtime::Shard& home, const Request& request,
                                                                  runtime::Duration timeout, More... more) {
        typename Request::Response response;
        auto done = co_await local_.ask(home, local_.proposal_of(request, response, more...), timeout);
        if (!done) co_return std::unexpected(std::move(done).error());
        co_return response;
    }

    /// Asks another node that leads the quorum, for what is no decision of the controller.
    template <class Request>
    runtime::Task<Result<typename Request::Response>> ask_remote(runtime::Shard& home, const Request& request,
                                                                 runtime::Duration timeout,
                                                                 const net::Origin* origin = nullptr) {
        typename Request::Response response;
        auto done = co_await send(home, {request, response}, runtime::after(home.now(), timeout), origin);
        if (!done) co_return std::unexpected(std::move(done).error());
        co_return response;
    }

    /// Whether this node is the active controller. On every shard.
    bool is_here() const { return local_.is_active(); }

    // On the first shard.

    void on_leader(RemoteController::Leader leader) { remote_.on_leader(std::move(leader)); }
    const RemoteController::Leader& leader() const { return remote_.leader(); }
    /// All views show `image`, which holds the metadata before `end`.
    void on_published(Offset end, std::shared_ptr<const metadata::Image> image);
    /// Nothing is published or asked any more: tells those who wait.
    void give_up();
    /// The same; completes when nobody waits any more.
    runtime::Task<void> close();

 private:
    using Proposal = ControllerDriver::Proposal;
    using ImageTest = FunctionRef<bool(const metadata::Image&)>;

    runtime::Task<Result<>> send(runtime::Shard& home, RemoteCall call, runtime::TimePoint deadline,
                                 const net::Origin* origin);
    /// Returns the end of the decision's metadata, or no_offset if it came from another node.
    runtime::Task<Result<Offset>> decide(runtime::Shard& home, Proposal proposal, RemoteCall call,
                                         runtime::Duration timeout, const net::Origin* origin);
    runtime::Task<Result<>> decide_and_show(runtime::Shard& home, Proposal proposal, RemoteCall call,
                                            ImageTest shows_it, runtime::Duration timeout, const net::Origin* origin);
    runtime::Task<Result<>> wait_until_shown(Offset end, ImageTest shows_it, runtime::TimePoint deadline);

    ControllerDriver& local_;
    runtime::Shard& first_;
    RemoteController remote_;
    Offset published_end_{0};
    std::shared_ptr<const metadata::Image> image_ = std::make_shared<metadata::Image>();
    bool closed_ = false;
    runtime::Signal changed_;
};

}  // namespace moldau::node
