#pragma once
// The parameters and fields of Confluent's API that this registry does not implement. Pure.

#include "call.h"

namespace moldau::registry {

/// Rejects a request that asks for one of them, unless the config has `ignoreUnsupported`. Values that ask for nothing,
/// such as false or an empty list, pass, because clients send them by default. So do names that Confluent's API lacks.
Outcome<> check_supported(const Call& call);

}  // namespace moldau::registry
