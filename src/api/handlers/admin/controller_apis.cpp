#include <moldau/protocol/messages/add_raft_voter.h>
#include <moldau/protocol/messages/allocate_producer_ids.h>
#include <moldau/protocol/messages/alter_partition.h>
#include <moldau/protocol/messages/alter_partition_reassignments.h>
#include <moldau/protocol/messages/assign_replicas_to_dirs.h>
#include <moldau/protocol/messages/begin_quorum_epoch.h>
#include <moldau/protocol/messages/broker_heartbeat.h>
#include <moldau/protocol/messages/broker_registration.h>
#include <moldau/protocol/messages/controller_registration.h>
#include <moldau/protocol/messages/elect_leaders.h>
#include <moldau/protocol/messages/end_quorum_epoch.h>
#include <moldau/protocol/messages/envelope.h>
#include <moldau/protocol/messages/fetch.h>
#include <moldau/protocol/messages/fetch_snapshot.h>
#include <moldau/protocol/messages/list_partition_reassignments.h>
#include <moldau/protocol/messages/remove_raft_voter.h>
#include <moldau/protocol/messages/unregister_controller.h>
#include <moldau/protocol/messages/update_features.h>
#include <moldau/protocol/messages/update_raft_voter.h>
#include <moldau/protocol/messages/vote.h>

#include "api_entry.h"
#include "handlers.h"
#include "handlers/controller_call.h"

namespace moldau::api {
namespace {

using protocol::ErrorCode;
using runtime::Task;

bool may_act_for_cluster(const Call& call) {
    return call.allows(Operation::cluster_action, ResourceType::cluster, cluster_resource);
}

/// Requests that the metadata quorum answers.
template <class Request>
Task<net::Response> answer_by_quorum(Call& call, Request& request) {
    if (!may_act_for_cluster(call)) co_return refuse(call.request, {ErrorCode::cluster_authorization_failed, ""});
    const auto answer =
        co_await call.shell.node.answer_quorum(call.shard(), raft::Request(std::move(request)), call.peer().listener);
    if (!answer) co_return refuse(call.request, {ErrorCode::broker_not_available, answer.error().message});
    co_return encode_response(call.request, std::get<typename Request::Response>(*answer));
}

/// Changes of the quorum, which clients may also ask a broker for.
template <class Request>
Task<net::Response> change_quorum(Call& call, Request& request) {
    if (!call.allows(Operation::alter, ResourceType::cluster, cluster_resource))
        co_return refuse(call.request, {ErrorCode::cluster_authorization_failed, ""});
    const auto answer =
        co_await call.shell.node.answer_quorum(call.shard(), raft::Request(request), call.peer().listener);
    const bool leads_elsewhere =
        answer && std::get<typename Request::Response>(*answer).error_code == ErrorCode::not_leader_or_follower;
    if (leads_elsewhere && !call.shell.node.is_controller_listener(call.peer().listener)) {
        const net::Origin origin = call.origin();
        const auto told = co_await call.shell.node.controller().ask_remote(
            call.shard(), request, node::ActiveController::default_patience, &origin);
        if (!told) co_return refuse(call.request, {error_of(told.error()), told.error().message});
        co_return encode_response(call.request, *told);
    }
    if (!answer) co_return refuse(call.request, {ErrorCode::broker_not_available, answer.error().message});
    co_return encode_response(call.request, std::get<typename Request::Response>(*answer));
}

/// Requests of other nodes that the active controller decides.
template <class Request>
Task<net::Response> decide_for_node(Call& call, Request& request) {
    if (!may_act_for_cluster(call)) co_return refuse(call.request, {ErrorCode::cluster_authorization_failed, ""});
    if constexpr (std::is_same_v<Request, protocol::BrokerHeartbeatRequest>)
        call.shell.node.on_heartbeat(request.broker_id, request.broker_epoch, *call.request.peer);
    const auto answer = co_await call.shell.node.controller().decide_here(call.shard(), request,
                                                                          node::ActiveController::default_patience);
    if (!answer) co_return refuse(call.request, {error_of(answer.error()), answer.error().message});
    if constexpr (std::is_same_v<Request, protocol::BrokerRegistrationRequest>)
        if (answer->error_code == ErrorCode::duplicate_broker_registration)
            call.shell.node.on_duplicate_broker(request.broker_id);
    co_return encode_response(call.request, *answer);
}

/// Requests of administrators that the controller decides within their own timeout.
template <class Request, Operation right = Operation::alter>
Task<net::Response> pass_on(Call& call, Request& request) {
    return answer_by_controller(call, request, patience_of(request.timeout_ms), right);
}

Task<net::Response> unregister_controller(Call& call, protocol::UnregisterControllerRequest& request) {
    return answer_by_controller(call, request, node::ActiveController::default_patience);
}

template <class Request>
ServedApi of_quorum() {
    ServedApi result = api<Request, answer_by_quorum<Request>>();
    result.on_broker = false;  // there Fetch reads the partitions of topics
    return result;
}

template <class Request>
ServedApi of_nodes() {
    return api<Request, decide_for_node<Request>>();
}

}  // namespace

std::vector<ServedApi> controller_apis() {
    return {of_quorum<protocol::FetchRequest>(),
            of_quorum<protocol::VoteRequest>(),
            of_quorum<protocol::BeginQuorumEpochRequest>(),
            of_quorum<protocol::EndQuorumEpochRequest>(),
            of_quorum<protocol::FetchSnapshotRequest>(),
            of_quorum<protocol::UpdateRaftVoterRequest>(),
            api<protocol::AddRaftVoterRequest, change_quorum<protocol::AddRaftVoterRequest>>(),
            api<protocol::RemoveRaftVoterRequest, change_quorum<protocol::RemoveRaftVoterRequest>>(),
            of_nodes<protocol::BrokerRegistrationRequest>(),
            of_nodes<protocol::BrokerHeartbeatRequest>(),
            of_nodes<protocol::ControllerRegistrationRequest>(),
            of_nodes<protocol::AllocateProducerIdsRequest>(),
            of_nodes<protocol::AlterPartitionRequest>(),
            of_nodes<protocol::AssignReplicasToDirsRequest>(),
            api<protocol::ElectLeadersRequest, pass_on<protocol::ElectLeadersRequest>>(),
            api<protocol::UpdateFeaturesRequest, pass_on<protocol::UpdateFeaturesRequest>>(),
            api<protocol::AlterPartitionReassignmentsRequest, pass_on<protocol::AlterPartitionReassignmentsRequest>>(),
            api<protocol::ListPartitionReassignmentsRequest,
                pass_on<protocol::ListPartitionReassignmentsRequest, Operation::describe>>(),
            api<protocol::UnregisterControllerRequest, unregister_controller>(),
            api<protocol::EnvelopeRequest, envelope>()};
}

}  // namespace moldau::api
