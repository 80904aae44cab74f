#pragma once

#include <moldau/protocol/messages/back_up_records.h>

#include "handlers.h"

namespace moldau::api {

Answer<protocol::BackUpRecordsResponse> back_up_records(Call& call, protocol::BackUpRecordsRequest& request);

}  // namespace moldau::api
