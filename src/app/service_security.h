#pragma once
// Decides who may use the HTTP listeners: of monitoring, the schema registry and the console. For the start.

#include <string>
#include <vector>

#include <moldau/security/node_settings.h>

#include "broker_options.h"

namespace moldau::app {

/// Chooses the Kafka listener of each service whose settings name none. Adds the choice to the notes of `options`, and
/// a warning for a console that is open or cannot work.
void choose_service_listeners(BrokerOptions& options, security::NodeSettings& settings);

/// Returns the host names of this node and those of moldau.http.allowed.hosts.
std::vector<std::string> own_host_names(const BrokerOptions& options);

}  // namespace moldau::app
