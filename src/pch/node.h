#pragma once
// Precompiled for the node and the modules that serve its requests. Nearly all their units include these headers anyway.
#include <fmt/ranges.h>

#include <moldau/base/log.h>
#include <moldau/node/groups.h>
#include <moldau/node/node.h>
#include <moldau/node/shares.h>
#include <moldau/node/transactions.h>

#include "asio.h"
