#pragma once
// The advice about flags that the commands add to the client's messages.

#include <moldau/client/advisor.h>

namespace moldau::cli {

/// Implements client::Advisor.
std::string flag_advice(Cause cause);

}  // namespace moldau::cli
