#pragma once
// The files in a sandbox's directory: `ids`, `secure/`, and for each node its settings, log, process id and data.

#include <string>
#include <vector>

#include <moldau/cli/cli.h>

#include "../plans.h"
#include "sandbox/state.h"

namespace moldau::cli {

/// Fails if the directory holds another kind of cluster than `asked`, or files that the sandbox would overwrite.
Result<> check_sandbox_directory(const SandboxRun& asked, const SandboxState& state);

/// Returns the ids of the cluster and of the three controllers' directories, which it draws at the first start.
Result<std::vector<std::string>> load_sandbox_ids(Environment& environment, const SandboxRun& asked,
                                                  const SandboxState& state);

/// Writes the settings of nodes and users. Returns warnings about them. Requires with security: `secure/` exists.
Result<std::vector<std::string>> write_sandbox_settings(const SandboxRun& asked, const SandboxState& state);

StorageFormat sandbox_format(const SandboxRun& asked, const SandboxState& state, const std::vector<std::string>& ids,
                             int node);

/// Returns the last lines of a log, each with its line feed.
std::string last_lines_of(const std::string& path);

Result<Properties> read_sandbox_properties(const std::string& path);

}  // namespace moldau::cli
