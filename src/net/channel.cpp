#include <algorithm>
#include <chrono>

#include <moldau/net/channel.h>
#include <moldau/protocol/api_table.h>
#include <moldau/runtime/endpoint_text.h>

#include "handshake.h"

namespace moldau::net {

using runtime::Task;

namespace {

constexpr runtime::Duration max_backoff = std::chrono::seconds(1);
/// A node whose port is closed may be restarting, and producers wait until its followers have connected.
constexpr runtime::Duration max_backoff_after_refusal = std::chrono::milliseconds(200);
/// An unverified peer may be the wrong one, so its name is resolved again after this time.
constexpr runtime::Duration unverified_lifetime = std::chrono::seconds(5);

}  // namespace

Channel::Channel(runtime::Transport& transport, runtime::Shard& shard, std::shared_ptr<RemoteNodes> nodes,
                 RemoteNode node)
    : transport_(transport), shard_(shard), nodes_(std::move(nodes)), node_(std::move(node)), changed_(shard) {
    options_.credentials = nodes_->credentials_for(node_.role);
    options_.is_quorum_link = node_.is_quorum_link;
}

Channel::~Channel() {
    close();
}

void Channel::close() {
    closed_ = true;
    if (client_) client_->close();
    changed_.notify_all();
}

runtime::Task<Result<RawResponse>> Channel::exchange(AnyRequest request, const Origin* origin,
                                                     runtime::TimePoint deadline, std::int16_t min_version) {
    auto client = co_await connected(deadline);
    if (!client) co_return std::unexpected(std::move(client).error());
    const Result<std::int16_t> version = choose_version(request.api_key(), min_version);
    if (!version) co_return std::unexpected(version.error());
    protocol::Writer body;
    request.encode(body, *version);
    MOLDAU_ASSERT(body.splices().empty());
    auto sending = origin != nullptr ? send_in_envelope(request.api_key(), *version, body.view(), *origin, deadline)
                                     : (*client)->call(request.api_key(), *version, body.view(), deadline);
    Result<Answer> answer = co_await std::move(sending);
    if (answer) co_return RawResponse{std::move(*answer), *version};
    if (answer.error().code == Errc::timed_out) (*client)->close();
    co_return std::unexpected(std::move(answer).error());
}

void Channel::reconnect() {
    if (client_) client_->close();
    expires_at_ = runtime::never;
    ++options_.first_address;
}

Task<Result<std::shared_ptr<Client>>> Channel::connected(runtime::TimePoint deadline) {
    while (connecting_)
        if (!co_await changed_.wait(deadline))
            co_return fail(Errc::timed_out, fmt::format("no connection to {} in time", to_text(endpoint())));
    const runtime::TimePoint now = shard_.now();
    const bool is_idle = client_.use_count() == 1;
    if (is_idle && now >= expires_at_) reconnect();
    if (!closed_ && !(client_ && client_->is_open())) {
        if (now < retry_at_) {
            co_await runtime::yield(shard_);  // callers do not expect a failure within their own turn
            co_return fail(Errc::io, last_failure_);
        }
        connecting_ = true;
        const Result<> made = co_await connect(deadline);
        connecting_ = false;
        if (!made) back_off(made.error(), now);
        changed_.notify_all();
        if (!made) co_return std::unexpected(made.error());
    }
    if (closed_) co_return fail(Errc::closed, fmt::format("the connection to {} was closed here", to_text(endpoint())));
    co_return client_;
}

Task<Result<>> Channel::connect(runtime::TimePoint deadline) {
    auto client = co_await Client::connect(transport_, shard_, endpoint(), options_, deadline);
    is_refused_ = !client && client.error().code == Errc::closed;
    if (!client) co_return std::unexpected(std::move(client).error());
    MOLDAU_CO_TRY(handshake, co_await shake_hands(**client, node_, nodes_->cluster_id(), deadline));
    served_ = std::move(handshake.served);
    expires_at_ = handshake.is_verified ? runtime::never : shard_.now() + unverified_lifetime;
    client_ = std::move(*client);
    backoff_.reset();
    nodes_->report_reachable(node_, shard_.now());
    co_return Result<>{};
}

void Channel::back_off(const Error& error, runtime::TimePoint attempted_at) {
    retry_at_ = attempted_at + backoff_.next(is_refused_ ? max_backoff_after_refusal : max_backoff);
    last_failure_ = error.message;
    ++options_.first_address;
    if (!closed_) nodes_->report_unreachable(node_, error, shard_.now());
}

Result<std::int16_t> Channel::choose_version(std::int16_t api_key, std::int16_t min_version) const {
    const protocol::ApiInfo& api = *protocol::find_api(api_key);
    const auto served = served_.find(api_key);
    const std::int16_t highest =
        served == served_.end() ? std::int16_t{-1} : std::min(api.stable_version, served->second.max);
    if (served == served_.end() || highest < std::max({api.min_version, min_version, served->second.min}))
        return fail(Errc::unsupported,
                    fmt::format("{} does not serve {} in a version that is known here", to_text(endpoint()), api.name));
    return highest;
}

}  // namespace moldau::net
