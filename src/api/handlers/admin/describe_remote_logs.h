#pragma once

#include <moldau/protocol/messages/describe_remote_logs.h>

#include "handlers.h"

namespace moldau::api {

Answer<protocol::DescribeRemoteLogsResponse> describe_remote_logs(Call& call,
                                                                  protocol::DescribeRemoteLogsRequest& request);

}  // namespace moldau::api
