#include <csignal>
#include <fcntl.h>

#include <boost/asio/basic_socket_acceptor.hpp>
#include <boost/asio/ip/v6_only.hpp>

#include <moldau/posix/transport.h>

#include "connector.h"
#include "posix_stream.h"
#include "resolve.h"

namespace moldau::posix {

using boost::asio::ip::tcp;
using boost::system::error_code;
using runtime::Endpoint;
using runtime::Shard;

namespace {

using Acceptor = boost::asio::basic_socket_acceptor<tcp, boost::asio::io_context::executor_type>;

class PosixListener final : public runtime::Listener {
 public:
    PosixListener(PosixShard& shard, Acceptor acceptor, const SocketOptions& options)
        : shard_(shard), options_(options), acceptor_(std::move(acceptor)) {
        error_code ignored;
        local_ = to_endpoint(acceptor_.local_endpoint(ignored));
    }

    void async_accept(Shard& owner, runtime::Handler<Result<std::unique_ptr<runtime::Stream>>> handler) override {
        auto& owning = static_cast<PosixShard&>(owner);
        acceptor_.async_accept(owning.io(), [&shard = shard_, &owning, options = options_,
                                             handler = std::move(handler)](error_code error, Socket socket) mutable {
            shard.turn([&] {
                if (!error)
                    return std::move(handler)(std::make_unique<PosixStream>(owning, std::move(socket), options));
                const bool closed =
                    error == boost::asio::error::operation_aborted || error == boost::asio::error::bad_descriptor;
                std::move(handler)(fail(closed ? Errc::closed : Errc::io, "accept: " + error.message()));
            });
        });
    }

    void close() override {
        error_code ignored;
        acceptor_.close(ignored);
    }

    const Endpoint& local() const override { return local_; }

 private:
    PosixShard& shard_;
    const SocketOptions options_;
    Acceptor acceptor_;
    Endpoint local_;
};

/// Without `backlog` the socket does not listen.
Result<Acceptor> open_acceptor(boost::asio::io_context& io, std::optional<int> backlog, const tcp::endpoint& endpoint,
                               bool both_families) {
    Acceptor acceptor(io);
    error_code error;
    acceptor.open(endpoint.protocol(), error);
    if (!error) acceptor.set_option(boost::asio::socket_base::reuse_address(true), error);
    if (!error && endpoint.address().is_v6()) {
        acceptor.set_option(boost::asio::ip::v6_only(!both_families), error);
    }
    if (!error) acceptor.bind(endpoint, error);
    if (!error && backlog) acceptor.listen(*backlog, error);
    if (error) {
        return fail(error == boost::asio::error::address_in_use ? Errc::exists : Errc::io,
                    fmt::format("cannot listen on {}:{}: {}", endpoint.address().to_string(), endpoint.port(),
                                error.message()));
    }
    return acceptor;
}

/// As Java's server sockets do: either wildcard takes connections of both families.
bool is_wildcard(const std::string& host) {
    return host.empty() || host == "0.0.0.0" || host == "::";
}

Result<Acceptor> open_for(boost::asio::io_context& io, std::optional<int> backlog, const Endpoint& endpoint) {
    if (is_wildcard(endpoint.host)) {
        auto acceptor = open_acceptor(io, backlog, tcp::endpoint(tcp::v6(), endpoint.port), true);
        if (acceptor || acceptor.error().code == Errc::exists) return acceptor;
        // A machine without IPv6.
        return open_acceptor(io, backlog, tcp::endpoint(tcp::v4(), endpoint.port), false);
    }
    auto addresses = resolve_host(endpoint.host);
    if (!addresses) return std::unexpected(std::move(addresses).error().within("a listener"));
    return open_acceptor(io, backlog, tcp::endpoint(addresses->front(), endpoint.port), false);
}

}  // namespace

Result<std::string> address_of(const std::string& host) {
    MOLDAU_TRY(addresses, resolve_host(host));
    return to_endpoint(tcp::endpoint(addresses.front(), 0)).host;
}

Result<ReservedPort> reserve_port(const Endpoint& endpoint) {
    boost::asio::io_context io(1);
    MOLDAU_TRY(acceptor, open_for(io, std::nullopt, endpoint));
    ::fcntl(acceptor.native_handle(), F_SETFD, FD_CLOEXEC);
    return ReservedPort{acceptor.local_endpoint().port(), std::make_shared<const Descriptor>(acceptor.release())};
}

PosixTransport::PosixTransport(const SocketOptions& options) : options_(options) {
    std::signal(SIGPIPE, SIG_IGN);
}

Result<std::unique_ptr<runtime::Listener>> PosixTransport::listen(Shard& shard, const Endpoint& endpoint) {
    auto& posix_shard = static_cast<PosixShard&>(shard);
    MOLDAU_TRY(acceptor, open_for(posix_shard.io(), options_.backlog, endpoint));
    return std::make_unique<PosixListener>(posix_shard, std::move(acceptor), options_);
}

void PosixTransport::async_connect(Shard& shard, const Endpoint& endpoint, runtime::TimePoint deadline,
                                   runtime::Handler<Result<std::unique_ptr<runtime::Stream>>> handler) {
    async_connect_rotated(shard, endpoint, 0, deadline, std::move(handler));
}

void PosixTransport::async_connect_rotated(Shard& shard, const Endpoint& endpoint, unsigned first_address,
                                           runtime::TimePoint deadline,
                                           runtime::Handler<Result<std::unique_ptr<runtime::Stream>>> handler) {
    std::make_shared<Connector>(static_cast<PosixShard&>(shard), endpoint, first_address, std::move(handler))
        ->start(deadline);
}

}  // namespace moldau::posix
