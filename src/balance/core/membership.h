#pragma once
// Knows since when each broker runs or is away. Times begin at the first observation, so a new balancer waits longer
// and never shorter. Pure.

#include <map>
#include <set>
#include <string>

#include <moldau/metadata/image.h>

#include "core/settings.h"

namespace moldau::balance {

class Membership {
 public:
    /// Also counts brokers that are unregistered and still have replicas.
    void observe(const metadata::Image& image, runtime::TimePoint now);

    std::set<NodeId> running() const;
    /// A drained broker is never lost, however long its maintenance takes.
    std::set<NodeId> lost(const Settings& settings, runtime::TimePoint now) const;
    /// Returns why moves must wait; an empty text if all brokers run steadily or are lost.
    std::string unrest(const Settings& settings, runtime::TimePoint now) const;

 private:
    struct Broker {
        BrokerEpoch epoch;  ///< no_broker_epoch while it is away
        bool is_drained;
        bool has_replicas;
        runtime::TimePoint since;

        bool is_away() const { return epoch == no_broker_epoch; }
    };

    std::map<NodeId, Broker> brokers_;
};

}  // namespace moldau::balance
