#pragma once
// Moldau's own requests that show clients, lag and the broker's standing.

#include <vector>

#include "registry.h"

namespace moldau::api {

std::vector<ServedApi> observation_apis();

}  // namespace moldau::api
