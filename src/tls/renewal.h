#pragma once
// Decides whether new stores may replace those in force.

#include "material.h"

namespace moldau::tls {

/// Errors name the cause and the remedy.
Result<> check_renewal(const Material& before, const Material& after, Timestamp now);

}  // namespace moldau::tls
