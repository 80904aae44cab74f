#pragma once
// Points in time that the user gave, as commands use them.

#include <moldau/base/ids.h>

#include "../commands.h"

namespace moldau::cli {

/// Returns the time that `moment` stands for, and prints it on standard error, so that a misunderstanding shows. Times
/// before 1970 become 1970: ListOffsets gives negative ones other meanings.
Timestamp resolve_and_print(const Context& context, const Moment& moment);

}  // namespace moldau::cli
