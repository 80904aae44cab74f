#include <cerrno>
#include <system_error>
#include <unistd.h>

#include <boost/asio/ip/tcp.hpp>

#include <moldau/posix/reserved_port.h>

namespace moldau::posix {

Result<ReservedPort> ReservedPort::reserve() {
    using boost::asio::ip::tcp;
    int error = 0;
    // A machine may lack IPv6.
    for (const tcp protocol : {tcp::v6(), tcp::v4()}) {
        ReservedPort port(::socket(protocol.family(), SOCK_STREAM | SOCK_CLOEXEC, 0));
        tcp::endpoint address(protocol, 0);
        auto size = static_cast<socklen_t>(address.size());
        const int on = 1;
        const int off = 0;
        const bool is_bound =
            port.socket_ >= 0 && ::setsockopt(port.socket_, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) == 0 &&
            (protocol == tcp::v4() || ::setsockopt(port.socket_, IPPROTO_IPV6, IPV6_V6ONLY, &off, sizeof off) == 0) &&
            ::bind(port.socket_, address.data(), size) == 0 && ::getsockname(port.socket_, address.data(), &size) == 0;
        error = errno;
        port.number_ = address.port();
        if (is_bound) return port;
    }
    return fail(Errc::io, "cannot find a free port: " + std::generic_category().message(error));
}

ReservedPort::~ReservedPort() {
    if (socket_ >= 0) ::close(socket_);
}

}  // namespace moldau::posix
