#pragma once
// The requests of a node that starts: it registers its two roles, and gives up replicas that it has lost. Pure.

#include <span>

#include <moldau/node/node.h>
#include <moldau/protocol/messages/assign_replicas_to_dirs.h>
#include <moldau/protocol/messages/broker_registration.h>
#include <moldau/protocol/messages/controller_registration.h>

#include "replication/follower_session.h"

namespace moldau::node {

/// `incarnation`: of this process run; each role has its own.
protocol::ControllerRegistrationRequest controller_registration(const NodeOptions& options, const Uuid& incarnation);
/// The caller adds the log directories and the previous epoch.
protocol::BrokerRegistrationRequest broker_registration(const NodeOptions& options, const Uuid& incarnation,
                                                        const std::string& cluster_id);

/// Returns the request by which a broker names the directory of replicas, or gives them up.
protocol::AssignReplicasToDirsRequest assignment_of(std::span<const PartitionKey> replicas, const Uuid& directory,
                                                    NodeId broker, BrokerEpoch epoch);

}  // namespace moldau::node
