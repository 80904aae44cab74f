#include <fcntl.h>
#include <sys/socket.h>
#include <sys/un.h>

#include <fmt/format.h>

#include <moldau/posix/control_socket.h>

#include "system_error.h"

namespace moldau::posix {
namespace {

constexpr std::size_t max_control_message_bytes = std::size_t{128} << 10U;

/// Calls bind() or connect(). The directory is named by a descriptor, because an address has room for only 107 bytes.
Result<Descriptor> open_control_socket(const std::string& directory, int flags,
                                       int (*attach)(int, const sockaddr*, socklen_t)) {
    const Descriptor place(::open(directory.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
    if (place.get() < 0) return system_failure(errno, "open", directory);
    Descriptor socket(::socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | flags, 0));
    sockaddr_un address{.sun_family = AF_UNIX, .sun_path = {}};
    fmt::format_to(address.sun_path, "/proc/self/fd/{}/control", place.get());
    if (socket.get() >= 0 && attach(socket.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0)
        return socket;
    return system_failure(errno == ECONNREFUSED ? ENOENT : errno, "use the socket in", directory);
}

Result<std::string> receive_control_message(const Descriptor& socket, time_t timeout_s) {
    const timeval timeout{.tv_sec = timeout_s, .tv_usec = 0};
    ::setsockopt(socket.get(), SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
    std::string message(max_control_message_bytes, '\0');
    const ssize_t size = uninterrupted([&] { return ::recv(socket.get(), message.data(), message.size(), 0); });
    if (size < 0 && errno == EAGAIN) return fail(Errc::timed_out, fmt::format("no response within {} s", timeout_s));
    if (size <= 0) return fail(Errc::not_found, "the other process has ended");
    message.resize(static_cast<std::size_t>(size));
    return message;
}

}  // namespace

Result<ControlSocket> ControlSocket::listen(const std::string& directory) {
    MOLDAU_TRY(socket, open_control_socket(directory, SOCK_NONBLOCK, ::bind));
    if (::listen(socket.get(), SOMAXCONN) != 0) return system_failure(errno, "listen in", directory);
    return ControlSocket(std::move(socket));
}

void ControlSocket::serve(const std::function<std::string(std::string_view)>& respond) {
    const Descriptor client(::accept4(socket_.get(), nullptr, nullptr, SOCK_CLOEXEC));
    if (client.get() < 0) return;
    const Result<std::string> request = receive_control_message(client, 1);
    if (!request) return;
    const std::string response = respond(*request);
    ::send(client.get(), response.data(), response.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
}

Result<std::string> ask_control_socket(const std::string& directory, std::string_view request) {
    MOLDAU_TRY(socket, open_control_socket(directory, 0, ::connect));
    // After a failure, the response is missing too.
    ::send(socket.get(), request.data(), request.size(), MSG_NOSIGNAL);
    return receive_control_message(socket, 30);
}

}  // namespace moldau::posix
