#pragma once
// No request removes records before the table of their topic has them, unless its client accepts the loss.
// The broker that receives the request decides, because the controller does not know how far a table is.

#include <moldau/api/table_port.h>

#include "call.h"

namespace moldau::api {

/// Returns the topic's table if this node must guard it against the request.
std::optional<metadata::Table> find_guarded_table(const Call& call, std::string_view topic);

/// Returns the records that retention or compaction may remove with the settings `after`, if these end the table.
std::optional<Removal> find_released_records(const Call& call, std::string_view topic,
                                             const metadata::ConfigMap& after);

/// Waits for the tables for half of the request's `timeout`, so that the client still gets the reasons.
runtime::Task<TableRefusals> save_in_tables(Call& call, std::vector<Removal> removals, runtime::Duration timeout,
                                            bool validates_only = false);

}  // namespace moldau::api
