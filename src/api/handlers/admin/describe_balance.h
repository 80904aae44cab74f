#pragma once

#include <moldau/protocol/messages/describe_balance.h>

#include "handlers.h"

namespace moldau::api {

Answer<protocol::DescribeBalanceResponse> describe_balance(Call& call, protocol::DescribeBalanceRequest& request);

}  // namespace moldau::api
