#pragma once
// One request and its response between two processes, over a Unix socket in a directory. The directory's permissions
// decide who may send requests.

#include <functional>
#include <string>
#include <string_view>

#include <moldau/base/result.h>
#include <moldau/posix/descriptor.h>

namespace moldau::posix {

class ControlSocket {
 public:
    static Result<ControlSocket> listen(const std::string& directory);

    /// Becomes readable when a client has connected.
    int descriptor() const { return socket_.get(); }
    /// Serves one client, if one has connected. Waits at most a second for its request.
    void serve(const std::function<std::string(std::string_view request)>& respond);

 private:
    explicit ControlSocket(Descriptor socket) : socket_(std::move(socket)) {}

    Descriptor socket_;
};

/// Returns the response. Errors: not_found if nobody listens; denied; timed_out; io.
Result<std::string> ask_control_socket(const std::string& directory, std::string_view request);

}  // namespace moldau::posix
