#pragma once
// The kinds of failure that the client reports. The CLI maps them to exit codes, the console to HTTP statuses.

#include <cstdint>

#include <moldau/client/namespaces.h>

namespace moldau::client {

enum class FailureKind : std::uint8_t {
    none,         ///< the work ended early without an error, as when nobody reads its output
    other,        ///< only the message names the cause
    invalid,      ///< the input is wrong
    unreachable,  ///< no connection could be made
    not_found,
    exists,
    denied,     ///< not authenticated or not authorized
    timed_out,  ///< the request may still take effect
};

}  // namespace moldau::client
