#pragma once
// Decides whether others can be expected to reach a broker by its name. A restarted container has a new address, and
// name servers and clients keep the old one for a while. Pure; owned by BrokerWatch.

#include <map>
#include <optional>
#include <set>
#include <string>

#include <moldau/base/ids.h>
#include <moldau/runtime/time.h>
#include <moldau/runtime/transport.h>

namespace moldau::node {

class BrokerAddresses {
 public:
    enum class State : std::uint8_t {
        settled,
        unreached,  ///< its name has not led to an open port since its registration
        moved,      ///< caches may still have its former address
    };
    /// A firewall may keep a controller from all brokers. They then lead again after Kafka's default interval.
    static constexpr runtime::Duration longest_wait_for_first_contact = std::chrono::minutes(5);
    /// A broker at its former address is reached sooner.
    static constexpr runtime::Duration time_for_contact = std::chrono::seconds(1);

    /// Notes an unfenced broker. May be repeated.
    void on_registration(NodeId id, BrokerEpoch epoch, const runtime::Endpoint& name, runtime::TimePoint now);
    /// Notes that the name of that registration has led to `address`.
    void on_contact(NodeId id, BrokerEpoch epoch, const std::string& address, runtime::TimePoint now);
    bool needs_contact(NodeId id) const { return brokers_.contains(id) && !brokers_.at(id).is_reached; }
    State state_of(NodeId id, runtime::Duration cache_time, runtime::TimePoint now) const;
    /// Returns those unsettled brokers whose name has a new address, or no longer leads to the old one.
    std::set<NodeId> moved_brokers(runtime::Duration cache_time, runtime::TimePoint now) const;

 private:
    struct Broker {
        runtime::Endpoint name{};
        runtime::TimePoint known_since{};
        BrokerEpoch epoch = no_broker_epoch;
        runtime::TimePoint registered_at{};
        bool is_reached = false;               ///< in this epoch
        std::optional<std::string> address{};  ///< of the last contact in any epoch
        std::optional<runtime::TimePoint> moved_at{};
    };

    std::map<NodeId, Broker> brokers_;
};

}  // namespace moldau::node
