#pragma once
// The kinds of failure that the client reports. They are the exit codes of the commands.

#include <cstdint>

#include <moldau/client/namespaces.h>

namespace moldau::cli {

/// Part of the documented interface.
enum class ExitCode : std::uint8_t {
    ok = 0,
    failed = 1,          ///< the command ran and did not succeed, wholly or in part
    usage = 2,           ///< the command line is wrong; nothing was done
    cannot_connect = 3,  ///< no bootstrap broker could be reached
    not_found = 4,       ///< no such topic, broker, key, directory
    exists = 5,          ///< it is there already
    denied = 6,          ///< not authenticated or not authorized
    timed_out = 7,       ///< no answer in time; what was asked may still happen
};

}  // namespace moldau::cli
