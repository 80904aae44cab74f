#pragma once
// The commands apply and export.

#include "../commands.h"

namespace moldau::cli {

/// Sets `asked.declaration`.
Outcome<> read_files_to_apply(Environment& environment, Apply& asked);

CommandTask apply_declaration(const Context& context, const Apply& asked);
CommandTask export_state(const Context& context);

}  // namespace moldau::cli
