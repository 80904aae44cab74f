#pragma once
// The exit codes of the commands.

#include <cstdint>

#include <moldau/client/failure_kind.h>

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

constexpr ExitCode exit_code_of(FailureKind kind) {
    switch (kind) {
        case FailureKind::none:
            return ExitCode::ok;
        case FailureKind::invalid:
            return ExitCode::usage;
        case FailureKind::unreachable:
            return ExitCode::cannot_connect;
        case FailureKind::not_found:
            return ExitCode::not_found;
        case FailureKind::exists:
            return ExitCode::exists;
        case FailureKind::denied:
            return ExitCode::denied;
        case FailureKind::timed_out:
            return ExitCode::timed_out;
        case FailureKind::other:
            break;
    }
    return ExitCode::failed;
}

/// Returns the first code that is not ok, for commands that do several things.
inline ExitCode first_failure(ExitCode a, ExitCode b) {
    return a != ExitCode::ok ? a : b;
}

}  // namespace moldau::cli
