#pragma once
// Brokers and controllers: registration, heartbeats, fencing, leaving.
//
// The next controller may find only a prefix of a decision's records. The record that ends the reason for the decision
// therefore comes last, so that the same request or the same silence makes any controller do the rest.

#include <functional>

#include <moldau/controller/controller.h>

#include "broker_sessions.h"

namespace moldau::controller {

struct ClusterControl {
    const metadata::Image& image;
    const metadata::ConfigView& config;
    BrokerSessions& sessions;
    const Context& context;

    Steps register_broker(const protocol::BrokerRegistrationRequest& request, std::string_view cluster_id,
                          bool previous_is_dead, protocol::BrokerRegistrationResponse& response) const;
    Steps heartbeat(const protocol::BrokerHeartbeatRequest& request, protocol::BrokerHeartbeatResponse& response) const;
    bool is_routine(const protocol::BrokerHeartbeatRequest& request) const;
    Steps unregister_broker(const protocol::UnregisterBrokerRequest& request,
                            protocol::UnregisterBrokerResponse& response) const;
    Outcome<protocol::ControllerRegistrationResponse> register_controller(
        const protocol::ControllerRegistrationRequest& request) const;
    Outcome<protocol::UnregisterControllerResponse> unregister_controller(
        const protocol::UnregisterControllerRequest& request) const;
    Steps fence(const metadata::BrokerRegistration& broker) const;
    Steps withdraw_stale() const;
    Steps fence_dead(NodeId id, BrokerEpoch epoch) const;

 private:
    enum class State : std::uint8_t {
        fenced,
        unfenced,
        hands_over,        ///< in controlled shutdown; others take over its leaderships
        waits_for_others,  ///< in controlled shutdown; some brokers do not know the new leaders yet
        may_stop,
    };

    protocol::ErrorCode check_registration(const protocol::BrokerRegistrationRequest& request,
                                           std::string_view cluster_id, bool previous_is_dead) const;
    State next_state(const metadata::BrokerRegistration& broker, const protocol::BrokerHeartbeatRequest& request) const;
    Steps end_previous_process(const metadata::BrokerRegistration* previous,
                               const protocol::BrokerRegistrationRequest& next) const;
    /// Tells which brokers are unfenced and were heard of since this controller is active.
    std::function<bool(NodeId)> is_serving() const;
    /// Returns whether the cluster's min.insync.replicas is to be raised at a heartbeat that leaves `broker` unfenced.
    bool raises_min_in_sync(const metadata::BrokerRegistration& broker) const;
    Steps unfence(const metadata::BrokerRegistration& broker) const;
    Steps hand_over(const metadata::BrokerRegistration& broker) const;
    Steps take_directories_offline(const metadata::BrokerRegistration& broker, std::vector<Uuid> lost,
                                   State state) const;
    std::optional<VersionedRecord> cordon_directories(const metadata::BrokerRegistration& broker,
                                                      const protocol::BrokerHeartbeatRequest& request) const;
};

/// Returns STALE_BROKER_EPOCH unless the broker is registered with this epoch.
protocol::ErrorCode check_broker_epoch(const metadata::Image& image, NodeId broker, BrokerEpoch epoch);

}  // namespace moldau::controller
