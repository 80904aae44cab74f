#pragma once
// Reports the failures of commands that have no Context.

#include <fmt/format.h>

#include <moldau/cli/cli.h>
#include <moldau/client/failure.h>

namespace moldau::cli {

/// Writes the failure to standard error, and returns its exit code.
inline ExitCode report_failure(Environment& environment, const Failure& failure) {
    environment.terminal().write_error(fmt::format("moldau: {}\n", visible(failure.message)));
    return exit_code_of(failure.code);
}

}  // namespace moldau::cli
