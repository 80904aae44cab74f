#pragma once
// Precompiled for the node and the modules that serve its requests, nearly all of whose units include these headers.
#include <fmt/ranges.h>

#include <moldau/base/log.h>
#include <moldau/node/groups.h>
#include <moldau/node/node.h>
#include <moldau/node/shares.h>
#include <moldau/node/transactions.h>

#include "asio.h"
