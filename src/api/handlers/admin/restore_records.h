#pragma once

#include <moldau/protocol/messages/restore_records.h>

#include "handlers.h"

namespace moldau::api {

Answer<protocol::RestoreRecordsResponse> restore_records(Call& call, protocol::RestoreRecordsRequest& request);

}  // namespace moldau::api
