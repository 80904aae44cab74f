#pragma once
// Precompiled for the client and the modules that use it.
#include <fmt/ranges.h>

#include <moldau/base/json.h>
#include <moldau/client/offsets.h>
#include <moldau/client/session.h>

#include "asio.h"
