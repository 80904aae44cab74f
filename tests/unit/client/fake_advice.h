#pragma once

#include <moldau/client/advisor.h>

namespace moldau::client {

/// Returns a different text for each cause.
inline std::string fake_advice(Cause cause) {
    return " [advice " + std::to_string(static_cast<int>(cause)) + "]";
}

}  // namespace moldau::client
