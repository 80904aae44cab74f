#pragma once
// What a server.properties says of a node's identity and directories: all that storage commands need of it.

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include <moldau/base/ids.h>
#include <moldau/cli/cli.h>
#include <moldau/client/failure.h>
#include <moldau/config/config_providers.h>
#include <moldau/config/properties.h>
#include <moldau/raft/voter_set.h>

namespace moldau::cli {

struct NodeProperties {
    NodeId node_id = no_node;
    bool is_broker = false;
    bool is_controller = false;
    std::vector<std::string> log_dirs;  ///< absolute, without duplicates; the metadata directory among them
    std::vector<std::string> replica_dirs;  ///< those of `log_dirs` that log.dirs names, on a broker
    std::string metadata_dir;
    bool has_static_voters = false;  ///< controller.quorum.voters is set
    bool has_other_nodes = false;    ///< the settings tell of other nodes in the cluster
    /// Where other nodes reach this controller: by advertised.listeners, otherwise by listeners. Empty if it is none.
    std::vector<raft::Endpoint> controller_endpoints;
    bool names_controller_host = false;  ///< otherwise the first of these endpoints has the name of this machine
    std::string bootstrap_server;        ///< where clients on this machine reach the broker: host:port
    std::vector<std::string> refusals;   ///< why no broker starts with them; none: one does
    metadata::Properties file;           ///< all settings, normalized
};

/// What a server.properties is read in.
struct Surroundings {
    std::string host_name;          ///< stands where a listener names no host
    std::string working_directory;  ///< relative directories are in it
    metadata::ProviderSources sources;
};

/// Takes a line for the user: an unknown key, and what it may have been meant for.
using Warn = std::function<void(std::string_view line)>;

/// Pure. Warns whether or not the properties will do.
Outcome<NodeProperties> read_node_properties(std::string_view text, const Surroundings& surroundings, const Warn& warn);

/// The same from a file, warning on standard error. ExitCode::not_found when there is none.
Outcome<NodeProperties> load_node_properties(Environment& environment, const std::string& path);

}  // namespace moldau::cli
