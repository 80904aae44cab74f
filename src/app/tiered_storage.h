#pragma once
// The store of a broker with tiered storage, and the threads that wait for it. Owned by the broker.

#include <memory>

#include <moldau/remote/remote_storage.h>
#include <moldau/security/host.h>

#include "broker_options.h"

namespace moldau::app {

struct TieredStorage {
    std::unique_ptr<objects::Store> store;
    std::string key_prefix;
    /// Both must be reset after the shards are joined, and before they are destroyed.
    std::unique_ptr<runtime::Workers> uploads;
    std::unique_ptr<runtime::Workers> requests;

    remote::RemoteOptions options() const { return {*store, key_prefix, *uploads, *requests}; }
};

/// Returns null without tiered storage. A store that Moldau cannot use turns it off in `options`, with a warning:
/// Apache Kafka's file may name any plugin, and the node can still serve the topics that are not tiered.
std::unique_ptr<TieredStorage> open_tiered_storage(BrokerOptions& options, runtime::Disk& disk,
                                                   const security::Host& host);

}  // namespace moldau::app
