#pragma once
// Finds the file of a profile. Pure.

#include "arguments/arguments.h"

namespace moldau::cli {

/// Returns the path, whether or not the file exists.
Result<std::string> profile_path(std::string_view name, const Variables& variables);

}  // namespace moldau::cli
