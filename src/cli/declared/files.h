#pragma once
// Reads the files of `moldau apply` into one declaration.

#include <moldau/cli/cli.h>

#include "declared/state.h"

namespace moldau::cli {

/// A directory stands for the .yaml and .yml files below it, and "-" for standard input. FailureKind::invalid names the
/// file and line of the first mistake.
Outcome<Declaration> read_declaration(Environment& environment, const std::vector<std::string>& paths);

/// The same for a text that refers to no files or variables. `name` stands for it in messages.
Outcome<Declaration> read_declaration_text(const std::string& name, std::string_view text);

}  // namespace moldau::cli
