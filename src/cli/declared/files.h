#pragma once
// Reads the files of `moldau apply` into one declaration.

#include <moldau/cli/cli.h>
#include <moldau/declared/state.h>

#include "declared/plans.h"

namespace moldau::cli {

/// A directory stands for the .yaml and .yml files below it, and "-" for standard input. FailureKind::invalid names the
/// file and line of the first mistake.
Outcome<declared::Declaration> read_declaration(Environment& environment, const Apply& asked);

}  // namespace moldau::cli
