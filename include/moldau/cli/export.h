#pragma once
// The core of `moldau export`, for the backups of a broker.

#include <string>

#include <moldau/client/session.h>

namespace moldau::cli {

/// Returns the settings, topics, ACLs and quotas of a cluster as a file for `moldau apply`. Afterwards the session has
/// the metadata of all topics.
runtime::Task<Outcome<std::string>> export_brokers(Session& session);

}  // namespace moldau::cli
