#pragma once

#include <moldau/protocol/messages/report_synced.h>

#include "handlers.h"

namespace moldau::api {

Answer<protocol::ReportSyncedResponse> report_synced(Call& call, protocol::ReportSyncedRequest& request);

}  // namespace moldau::api
