#pragma once
// The controller decides on changes of the cluster's metadata. It is a pure state machine: handle(request) returns
// records and a response, and only replay(record) changes the durable state. The driver owns it and runs it on the
// controller's thread. It appends the records to the metadata log and replays them at once, so that the next request is
// decided on them. It sends the response when they are committed. A node that loses the leadership of the log drops its
// controller, and the next one begins with the committed image. Time and random numbers come through `Context`.
//
// Requests whose work grows with the cluster have decide() instead, which returns Steps. These see the image as of
// their first step, so their records may be replayed meanwhile. No other decision may come in between, except a
// heartbeat of another broker that is_routine().

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <moldau/controller/steps.h>
#include <moldau/metadata/configs.h>
#include <moldau/metadata/feature_levels.h>
#include <moldau/metadata/image.h>
#include <moldau/metadata/image_builder.h>
#include <moldau/protocol/messages/allocate_producer_ids.h>
#include <moldau/protocol/messages/alter_client_quotas.h>
#include <moldau/protocol/messages/alter_configs.h>
#include <moldau/protocol/messages/alter_partition.h>
#include <moldau/protocol/messages/alter_partition_reassignments.h>
#include <moldau/protocol/messages/alter_user_scram_credentials.h>
#include <moldau/protocol/messages/assign_replicas_to_dirs.h>
#include <moldau/protocol/messages/broker_heartbeat.h>
#include <moldau/protocol/messages/broker_registration.h>
#include <moldau/protocol/messages/controller_registration.h>
#include <moldau/protocol/messages/create_acls.h>
#include <moldau/protocol/messages/create_delegation_token.h>
#include <moldau/protocol/messages/create_partitions.h>
#include <moldau/protocol/messages/create_topics.h>
#include <moldau/protocol/messages/delete_acls.h>
#include <moldau/protocol/messages/delete_topics.h>
#include <moldau/protocol/messages/elect_leaders.h>
#include <moldau/protocol/messages/expire_delegation_token.h>
#include <moldau/protocol/messages/incremental_alter_configs.h>
#include <moldau/protocol/messages/list_partition_reassignments.h>
#include <moldau/protocol/messages/renew_delegation_token.h>
#include <moldau/protocol/messages/unregister_broker.h>
#include <moldau/protocol/messages/unregister_controller.h>
#include <moldau/protocol/messages/update_features.h>

namespace moldau::controller {

/// Sixty-four random bits a call.
using RandomBits = std::function<std::uint64_t()>;

struct ControllerOptions {
    NodeId node;  ///< of this controller
    std::string cluster_id;
    metadata::Properties file;  ///< server.properties, checked
    /// What a cluster begins with, metadata.version first.
    Records bootstrap = metadata::bootstrap_records();
};

/// What a decision may know beside the request and the state.
struct Context {
    std::int64_t now_ms = 0;  ///< monotonic
    Offset next_offset{0};    ///< that the first record of this decision will get
    RandomBits random;
    std::int16_t kraft_version = 0;  ///< raft keeps this feature, not the image
    std::vector<NodeId> voters = {};  ///< of the metadata quorum
};

template <class Response>
struct Outcome {
    Records records;        ///< may be empty
    Response response;      ///< owns its text
    bool is_atomic = true;  ///< the records are one batch, committed as a whole or not at all; else as many as it takes
};

/// The principal and the time of a request about a delegation token.
struct TokenCaller {
    std::string principal;
    Timestamp now;
};

/// Returns the principal for whom the token is to be.
std::string token_owner(const protocol::CreateDelegationTokenRequest& request, const std::string& caller);

/// How far a search through the partitions has come.
struct Scan {
    std::size_t max_visits = 500;  ///< in one call
    std::size_t visits = 0;        ///< of the last call
    std::optional<std::pair<TopicId, PartitionIndex>> last{};
    bool is_complete = false;
};

class BrokerSessions;

class Controller {
 public:
    /// `state`: all that is in the log, with the transaction that a former leader may have left open: activate() ends
    /// it. Brokers get a session as of `now_ms`.
    Controller(ControllerOptions options, metadata::ImageBuilder state, std::int64_t now_ms);
    ~Controller();
    Controller(Controller&&) noexcept;
    Controller& operator=(Controller&&) noexcept;

    /// What the first leader writes: on an empty log the bootstrap records in a transaction; else an end of what a
    /// leader before left open. One batch.
    Records activate() const;
    /// What keeps an idle log moving, so that followers see the leader alive; when is the driver's to decide.
    Records no_op() const;

    /// Changes the hard state. `offset`: of this record.
    Result<> replay(const protocol::MetadataRecord& record, Offset offset);
    /// With all that was replayed, committed or not.
    const metadata::Image& image() const { return builder_.image(); }

    /// Takes all steps of decide() at once.
    template <class Request, class Self = Controller, class... More>
        requires requires(Self& self, const Request& request, Request::Response& response, More... more) {
            self.decide(request, response, Context(), more...);
        }
    Outcome<typename Request::Response> handle(const Request& request, const Context& context, More... more) {
        typename Request::Response response;
        Slice all = decide(request, response, context, more...).finish();
        return {std::move(all.records), std::move(response), all.grouping == Grouping::atomic};
    }

    // Each decide() requires that `request` and `response` outlive its steps. The last step completes the response.

    Steps decide(const protocol::CreateTopicsRequest& request, protocol::CreateTopicsResponse& response,
                 Context context);
    Steps decide(const protocol::DeleteTopicsRequest& request, protocol::DeleteTopicsResponse& response,
                 Context context);
    Outcome<protocol::CreatePartitionsResponse> handle(const protocol::CreatePartitionsRequest& request,
                                                       const Context& context);
    /// Preferred: the first replica leads again. Unclean: a partition without a leader gets any living replica.
    /// The brokers of set_moved_brokers() take no partition from its leader.
    Steps decide(const protocol::ElectLeadersRequest& request, protocol::ElectLeadersResponse& response,
                 Context context);
    /// Changes the in-sync replicas as the partitions' leader proposes. The response tells each partition's new state.
    /// NEW_LEADER_ELECTED means that the change was made, completed a reassignment and took the leadership away.
    Steps decide(const protocol::AlterPartitionRequest& request, protocol::AlterPartitionResponse& response,
                 Context context);
    /// Records in which directory a broker keeps its replicas. Those in a directory that has failed lose the leadership
    /// and leave the in-sync replicas.
    Steps decide(const protocol::AssignReplicasToDirsRequest& request, protocol::AssignReplicasToDirsResponse& response,
                 Context context);
    /// Moves partitions to other brokers. The move ends with the AlterPartition that brings the new replicas in sync.
    Steps decide(const protocol::AlterPartitionReassignmentsRequest& request,
                 protocol::AlterPartitionReassignmentsResponse& response, Context context);
    Steps decide(const protocol::ListPartitionReassignmentsRequest& request,
                 protocol::ListPartitionReassignmentsResponse& response, Context context);
    Steps decide(const protocol::IncrementalAlterConfigsRequest& request,
                 protocol::IncrementalAlterConfigsResponse& response, Context context);
    Steps decide(const protocol::AlterConfigsRequest& request, protocol::AlterConfigsResponse& response,
                 Context context);

    /// `previous_is_dead`: the caller knows that no older incarnation of this broker lives (it holds the lock of the
    /// directory), so that its session is not waited for.
    Steps decide(const protocol::BrokerRegistrationRequest& request, protocol::BrokerRegistrationResponse& response,
                 Context context, bool previous_is_dead = false);
    Steps decide(const protocol::BrokerHeartbeatRequest& request, protocol::BrokerHeartbeatResponse& response,
                 Context context);
    Steps decide(const protocol::UnregisterBrokerRequest& request, protocol::UnregisterBrokerResponse& response,
                 Context context);
    Outcome<protocol::ControllerRegistrationResponse> handle(const protocol::ControllerRegistrationRequest& request,
                                                             const Context& context);
    Outcome<protocol::UnregisterControllerResponse> handle(const protocol::UnregisterControllerRequest& request,
                                                           const Context& context);
    Outcome<protocol::AllocateProducerIdsResponse> handle(const protocol::AllocateProducerIdsRequest& request,
                                                          const Context& context);
    /// Raises levels within what works here and on all registered nodes, or lowers them if the request says so.
    /// metadata.version and kraft.version are never lowered. A change of kraft.version is only checked: it has no
    /// record.
    Outcome<protocol::UpdateFeaturesResponse> handle(const protocol::UpdateFeaturesRequest& request,
                                                     const Context& context);

    Outcome<protocol::CreateAclsResponse> handle(const protocol::CreateAclsRequest& request, const Context& context);
    Outcome<protocol::DeleteAclsResponse> handle(const protocol::DeleteAclsRequest& request, const Context& context);
    Outcome<protocol::AlterUserScramCredentialsResponse> handle(
        const protocol::AlterUserScramCredentialsRequest& request, const Context& context);
    Outcome<protocol::AlterClientQuotasResponse> handle(const protocol::AlterClientQuotasRequest& request,
                                                        const Context& context);
    Outcome<protocol::CreateDelegationTokenResponse> handle(const protocol::CreateDelegationTokenRequest& request,
                                                            const Context& context, const TokenCaller& caller);
    Outcome<protocol::RenewDelegationTokenResponse> handle(const protocol::RenewDelegationTokenRequest& request,
                                                           const Context& context, const TokenCaller& caller);
    Outcome<protocol::ExpireDelegationTokenResponse> handle(const protocol::ExpireDelegationTokenRequest& request,
                                                            const Context& context, const TokenCaller& caller);

    /// Renews the session of a broker. The driver calls it when a heartbeat arrives, because the decision on that may
    /// have to wait. A heartbeat with an old epoch renews nothing.
    void touch(NodeId broker, BrokerEpoch epoch, std::int64_t now_ms);
    /// Returns whether the heartbeat would change no metadata, and its response does not depend on any partition.
    bool is_routine(const protocol::BrokerHeartbeatRequest& request, const Context& context = {}) const;
    /// Returns when the next session of an unfenced broker ends; nullopt if all brokers are fenced.
    std::optional<std::int64_t> next_session_deadline_ms() const;
    /// Returns the unfenced broker whose session has ended first, if one has ended by `now_ms`.
    std::optional<NodeId> find_stale_broker(std::int64_t now_ms) const;
    /// Fences find_stale_broker(), if there is one.
    Steps fence_one_stale_broker(Context context);
    /// Does most of the work of fencing several stale brokers, in one pass over the partitions. That is much quicker
    /// than a pass for each, because every node copies the changed parts of its image only once.
    Steps withdraw_stale_brokers(Context context);
    /// Fences a broker whose process is known to be dead, and ends its session, so that the next process can register.
    /// Yields nothing if the broker is fenced already or registered with another epoch. Nor if a partition would get a
    /// leader that is not in sync: if the process lives after all, that would lose committed records, so its session
    /// has to end first.
    Steps fence_dead_broker(NodeId broker, BrokerEpoch epoch, Context context);

    /// Names the brokers whose former address clients may still use. They get a leadership only if no other can take
    /// it.
    void set_moved_brokers(std::set<NodeId> brokers);
    /// Elects the first replica of partitions that others lead, if it is in sync, as auto.leader.rebalance.enable
    /// requires. Call it again until `scan` is complete. The brokers in `waiting` get none.
    Records balance_leaders(const Context& context, Scan& scan, const std::set<NodeId>& waiting = {});
    /// Elects leaders for partitions that have none. Kafka looks for them every five minutes, because
    /// unclean.leader.election.enable may have been changed. Call it again as balance_leaders().
    Records elect_missing_leaders(Scan& scan);

    /// Asserts that topics, partitions, brokers and settings agree. For tests.
    void check_invariants() const;

 private:
    /// The state at the start of a decision.
    struct Frozen {
        explicit Frozen(const Controller& controller)
            : image(controller.image()), config(controller.config().at(image)) {}
        Frozen(const Frozen&) = delete;

        const metadata::Image image;
        const metadata::ConfigView config;
    };

    metadata::ConfigView config() const;

    ControllerOptions options_;
    metadata::ImageBuilder builder_;
    std::unique_ptr<BrokerSessions> sessions_;  // soft state: lost with the leadership
};

}  // namespace moldau::controller
