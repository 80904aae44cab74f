#pragma once
// The other brokers as a share partition needs them. The node implements both interfaces, one instance for each shard.

#include <string>

#include <moldau/base/bytes.h>
#include <moldau/runtime/shard.h>
#include <moldau/share/state.h>

namespace moldau::share {

class StateStore {
 public:
    virtual ~StateStore() = default;

    /// Makes one attempt at the share coordinator of the request's key. NETWORK_EXCEPTION means that the request may
    /// still arrive there. Requires: `request` outlives the call.
    virtual runtime::Task<StateResult> call(const StateRequest& request) = 0;
};

struct LetterResult {
    protocol::ErrorCode error = protocol::ErrorCode::none;
    std::string message{};  ///< for the log
};

class DeadLetterSink {
 public:
    virtual ~DeadLetterSink() = default;

    /// Makes one attempt to append `batch` with acks=all to the partition of `topic` that belongs to `source`.
    virtual runtime::Task<LetterResult> send(std::string topic, PartitionIndex source, Bytes batch) = 0;
};

}  // namespace moldau::share
