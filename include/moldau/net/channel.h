#pragma once
// An outgoing connection to another node that outlives its breaks: it connects when it is used, and again when the
// connection has ended. Sends each request in the highest version that both sides know. Owned by whoever calls; lives
// on one shard. Calls are pipelined and answered in their order, so what must not wait for other answers needs a
// channel of its own.
//
// No request is sent to a peer that turns out to be another node. After a failed attempt to connect, calls fail at once
// for a growing time. The next attempt resolves the name again and starts with its next address.

#include <map>
#include <memory>
#include <string>

#include <moldau/net/client.h>
#include <moldau/net/remote_nodes.h>
#include <moldau/runtime/backoff.h>

namespace moldau::net {

struct VersionRange {
    std::int16_t min;
    std::int16_t max;
};
/// By API key.
using ServedVersions = std::map<std::int16_t, VersionRange>;

class Channel {
 public:
    Channel(runtime::Transport& transport, runtime::Shard& shard, std::shared_ptr<RemoteNodes> nodes, RemoteNode node);
    Channel(const Channel&) = delete;
    Channel& operator=(const Channel&) = delete;
    /// Requires: no call is under way.
    ~Channel();

    const runtime::Endpoint& endpoint() const { return node_.endpoint; }
    /// The last attempt to connect found that nobody listens there.
    bool is_refused() const { return is_refused_; }
    /// At least once.
    bool was_connected() const { return client_ != nullptr; }
    /// Returns whether a call that begins now goes to a peer that serves this API, without a new connection.
    bool serves(std::int16_t api_key) const {
        return client_ && client_->is_open() && expires_at_ == runtime::never && served_.contains(api_key);
    }

    /// Sends `request` and waits for the answer. Errors: as of Client::call(); io if nobody listens; unsupported if the
    /// peer does not serve it in `min_version` or later. A call that times out ends the connection, because a link that
    /// was cut may take long to notice.
    template <class Request>
    runtime::Task<Result<Reply<typename Request::Response>>> call(const Request& request, runtime::TimePoint deadline,
                                                                  std::int16_t min_version = 0);

    /// As call(), without decoding. With `origin`, sends that client's request in an Envelope. Further errors then: io
    /// if the peer is not the active controller; unsupported if it rejects the Envelope; denied if it cannot take the
    /// client's groups.
    runtime::Task<Result<RawResponse>> exchange(AnyRequest request, const Origin* origin, runtime::TimePoint deadline,
                                                std::int16_t min_version = 0);

    /// Ends the connection. The next call connects again, to the name's next address.
    void reconnect();

    /// Ends the connection. Calls that wait, and later ones, fail with Errc::closed.
    void close();

 private:
    /// Connects unless that is done.
    runtime::Task<Result<std::shared_ptr<Client>>> connected(runtime::TimePoint deadline);
    runtime::Task<Result<>> connect(runtime::TimePoint deadline);
    runtime::Task<Result<Answer>> send_in_envelope(std::int16_t api_key, std::int16_t version, ByteView body,
                                                   const Origin& origin, runtime::TimePoint deadline);
    void back_off(const Error& error, runtime::TimePoint attempted_at);
    Result<std::int16_t> choose_version(std::int16_t api_key, std::int16_t min_version) const;

    runtime::Transport& transport_;
    runtime::Shard& shard_;
    const std::shared_ptr<RemoteNodes> nodes_;
    const RemoteNode node_;
    ClientOptions options_{.client_id = std::string(node_client_id)};
    std::shared_ptr<Client> client_;  ///< shared with the calls in flight
    ServedVersions served_;
    runtime::TimePoint expires_at_ = runtime::never;  ///< of a connection to an unverified peer
    runtime::Backoff backoff_{std::chrono::milliseconds(10)};
    runtime::TimePoint retry_at_ = runtime::TimePoint::min();
    std::string last_failure_;
    bool is_refused_ = false;
    bool connecting_ = false;
    bool closed_ = false;
    runtime::Signal changed_;  ///< an attempt to connect has ended
};

template <class Request>
runtime::Task<Result<Reply<typename Request::Response>>> Channel::call(const Request& request,
                                                                       runtime::TimePoint deadline,
                                                                       std::int16_t min_version) {
    Result<RawResponse> done = co_await exchange(AnyRequest(request), nullptr, deadline, min_version);
    if (!done) co_return std::unexpected(std::move(done).error());
    co_return decode_reply<typename Request::Response>(std::move(done->answer), done->version);
}

}  // namespace moldau::net
