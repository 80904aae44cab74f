#pragma once
// Decides whether this version can run the node that a server.properties describes. Used when a directory is formatted
// and when a broker starts. Pure.

#include <map>
#include <string>
#include <vector>

#include <moldau/base/result.h>
#include <moldau/config/properties.h>
#include <moldau/base/ids.h>
#include <moldau/config/endpoint.h>

namespace moldau::metadata {

/// The one value of authorizer.class.name that turns ACLs on.
inline constexpr std::string_view standard_authorizer = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";

/// The directories of a node, spelled as in its file.
struct DirectorySettings {
    std::vector<std::string> log_dirs;  ///< for replicas; a node that is no broker has only `metadata_dir` here
    std::string metadata_dir;           ///< equals an entry of `log_dirs` if it is the same directory
};

/// Reads log.dirs, log.dir and metadata.log.dir. A directory that is named twice counts once.
DirectorySettings directory_settings(const Properties& properties, bool is_broker);

struct Supported {
    DirectorySettings directories;
    bool is_broker = true;      ///< process.roles
    bool is_controller = true;  ///< process.roles
    /// controller.quorum.voters. Empty: the metadata log names the voters.
    std::map<NodeId, Endpoint> static_voters = {};
    /// controller.quorum.bootstrap.servers: controllers to ask for the quorum's leader.
    std::vector<Endpoint> bootstrap_servers = {};
    std::string controller_listener = {};    ///< nodes reach the controllers over it: the first one named
    std::string inter_broker_listener = {};  ///< followers reach leaders over it; empty if this node is no broker
};

/// Checks roles, guards, quorum and listeners. An error names the key, the value and what to do.
/// Requires: properties without errors by review_properties(), normalised, with a node.id.
Result<Supported> check_supported(const Properties& properties);

/// Returns every reason why check_supported() refuses; empty when it does not.
std::vector<Error> unsupported_settings(const Properties& properties);

/// Says what to add to a file without process.roles; files from the time of ZooKeeper have none.
std::string advice_on_missing_roles(const Properties& properties);

}  // namespace moldau::metadata
