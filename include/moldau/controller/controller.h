#pragma once
// The controller decides on changes of the cluster's metadata. It is a pure state machine: handle(request) returns
// records and a response, and only replay(record) changes the durable state. The driver owns it and runs it on the
// controller's thread. It appends the records to the metadata log and replays them at once, so that the next request is
// decided on them. It sends the response when they are committed. A node that loses the leadership of the log drops its
// controller, and the next one begins with the committed image. Time and random numbers come through `Context`.

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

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

using metadata::VersionedRecord;
using Records = std::vector<VersionedRecord>;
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

    Outcome<protocol::CreateTopicsResponse> handle(const protocol::CreateTopicsRequest& request,
                                                   const Context& context);
    Outcome<protocol::DeleteTopicsResponse> handle(const protocol::DeleteTopicsRequest& request,
                                                   const Context& context);
    Outcome<protocol::CreatePartitionsResponse> handle(const protocol::CreatePartitionsRequest& request,
                                                       const Context& context);
    Outcome<protocol::ElectLeadersResponse> handle(const protocol::ElectLeadersRequest& request,
                                                   const Context& context);
    /// Changes the in-sync replicas as the partitions' leader proposes. The response tells each partition's new state.
    /// NEW_LEADER_ELECTED means that the change was made, completed a reassignment and took the leadership away.
    Outcome<protocol::AlterPartitionResponse> handle(const protocol::AlterPartitionRequest& request,
                                                     const Context& context);
    /// Records in which directory a broker keeps its replicas. Those in a directory that has failed lose the leadership
    /// and leave the in-sync replicas.
    Outcome<protocol::AssignReplicasToDirsResponse> handle(const protocol::AssignReplicasToDirsRequest& request,
                                                           const Context& context);
    /// Moves partitions to other brokers. The move ends with the AlterPartition that brings the new replicas in sync.
    Outcome<protocol::AlterPartitionReassignmentsResponse> handle(
        const protocol::AlterPartitionReassignmentsRequest& request, const Context& context);
    Outcome<protocol::ListPartitionReassignmentsResponse> handle(
        const protocol::ListPartitionReassignmentsRequest& request, const Context& context);
    Outcome<protocol::IncrementalAlterConfigsResponse> handle(const protocol::IncrementalAlterConfigsRequest& request,
                                                              const Context& context);
    Outcome<protocol::AlterConfigsResponse> handle(const protocol::AlterConfigsRequest& request,
                                                   const Context& context);

    /// `previous_is_dead`: the caller knows that no older incarnation of this broker lives (it holds the lock of the
    /// directory), so that its session is not waited for.
    Outcome<protocol::BrokerRegistrationResponse> handle(const protocol::BrokerRegistrationRequest& request,
                                                         const Context& context, bool previous_is_dead = false);
    Outcome<protocol::BrokerHeartbeatResponse> handle(const protocol::BrokerHeartbeatRequest& request,
                                                      const Context& context);
    Outcome<protocol::UnregisterBrokerResponse> handle(const protocol::UnregisterBrokerRequest& request,
                                                       const Context& context);
    Outcome<protocol::ControllerRegistrationResponse> handle(const protocol::ControllerRegistrationRequest& request,
                                                             const Context& context);
    Outcome<protocol::UnregisterControllerResponse> handle(const protocol::UnregisterControllerRequest& request,
                                                           const Context& context);
    Outcome<protocol::AllocateProducerIdsResponse> handle(const protocol::AllocateProducerIdsRequest& request,
                                                          const Context& context);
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
    /// Returns when the next session of an unfenced broker ends; nullopt if all brokers are fenced.
    std::optional<std::int64_t> next_session_deadline_ms() const;
    /// Fences one broker whose session has ended, if there is one. Call it again after the records were replayed. They
    /// need not be atomic.
    Records fence_one_stale_broker(const Context& context);
    /// Fences a broker whose process is known to be dead, and ends its session, so that the next process can register.
    /// Returns nothing if the broker is fenced already or registered with another epoch. Nor if a partition would get a
    /// leader that is not in sync: if the process lives after all, that would lose committed records, so its session
    /// has to end first. The records need not be atomic.
    Records fence_dead_broker(NodeId broker, BrokerEpoch epoch) const;

    /// Names the brokers whose former address clients may still use. They get a leadership only if no other can take
    /// it.
    void set_moved_brokers(std::set<NodeId> brokers);
    /// Elects the first replica of partitions that others lead, if it is in sync, as auto.leader.rebalance.enable
    /// requires. Call it again after the records were replayed, until there are none. The brokers in `waiting` get none.
    Records balance_leaders(const Context& context, const std::set<NodeId>& waiting = {});
    /// Elects leaders for partitions that have none. Kafka looks for them every five minutes, because
    /// unclean.leader.election.enable may have been changed. Call it again as balance_leaders().
    Records elect_missing_leaders(const Context& context);

    /// Asserts that topics, partitions, brokers and settings agree. For tests.
    void check_invariants() const;

 private:
    metadata::ConfigView config() const;
    void index_topic_names();

    ControllerOptions options_;
    metadata::ImageBuilder builder_;
    std::map<std::string, std::set<std::string>> similar_names_;  // by collision key, names with '.' or '_' alone
    std::unique_ptr<BrokerSessions> sessions_;                    // soft state: lost with the leadership
};

}  // namespace moldau::controller
