#pragma once
// Checks produced records against the schema registry (ADR 0021). It reads no schemas before the cluster has a
// checked topic. Owned by app; on the first shard.

#include <functional>
#include <memory>

#include <moldau/api/record_checker.h>
#include <moldau/registry/registry.h>

namespace moldau::validation {

struct Options {
    /// Starts a thread that outlives stop(), for reading and parsing the schemas. Called at most once.
    std::function<runtime::Shard&()> start_thread;
    runtime::Transport& transport;
    registry::Brokers brokers;
    runtime::Workers* workers;  ///< for the contents
};

class Validation {
 public:
    virtual ~Validation() = default;
    virtual api::RecordChecker& on_shard(unsigned index) = 0;
    /// Loads the schemas once `image` has a checked topic, so that they are known in an outage of _schemas.
    virtual void start(std::function<const metadata::Image&()> image) = 0;
    /// Gives all batches that wait, now or later, a retriable error.
    virtual runtime::Task<void> stop() = 0;
    /// Returns its part of /metrics.
    virtual runtime::Task<std::string> metrics() = 0;
};

std::unique_ptr<Validation> make_validation(std::span<runtime::Shard* const> shards, Options options);

}  // namespace moldau::validation
