#pragma once
// The commands apply and export.

#include "../commands.h"

namespace moldau::cli {

/// Sets `asked.declaration`.
Outcome<> read_files_to_apply(Environment& environment, Apply& asked);

}  // namespace moldau::cli
