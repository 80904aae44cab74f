#pragma once
// Describes for the log how a decision of the controller changes brokers and partitions, and why. Pure.

#include <span>
#include <string>
#include <vector>

#include <moldau/controller/controller.h>
#include <moldau/node/event_log.h>

namespace moldau::node {

/// The reason for a decision, as a clause that can follow "because".
struct DecisionCause {
    NodeId broker = no_node;  ///< the subject of `text`; no_node if `text` has its own
    std::string text{};
    bool is_failure = false;  ///< fencing and the loss of a leader are warnings then
};

/// `image`: before the decision.
DecisionCause cause_of(const protocol::BrokerRegistrationRequest& request, const metadata::Image& image);
DecisionCause cause_of(const protocol::BrokerHeartbeatRequest& request, const metadata::Image& image);
DecisionCause cause_of(const protocol::AlterPartitionRequest& request, const metadata::Image& image);
DecisionCause cause_of(const protocol::AssignReplicasToDirsRequest& request, const metadata::Image& image);
template <class Request>
DecisionCause cause_of(const Request& /*request*/, const metadata::Image& /*image*/) {
    return {.text = "a client sent " + std::string(Request::message_name)};
}

/// Returns the events of brokers, then those of partitions. `is_brief`: of partitions only the loss of a leader and
/// unclean elections. Requires: `records` are the last of those that lead from `before` to `after`.
std::vector<LogEvent> decision_events(const metadata::Image& before, const metadata::Image& after,
                                      std::span<const controller::VersionedRecord> records, const DecisionCause& cause,
                                      bool is_brief = false);
/// Returns the number of changes of partitions in `records` that `events` do not describe.
std::size_t count_partition_changes(std::span<const controller::VersionedRecord> records,
                                    std::span<const LogEvent> events);
/// Returns the line for `count` such changes.
LogEvent undescribed_changes(std::size_t count, const DecisionCause& cause);

}  // namespace moldau::node
