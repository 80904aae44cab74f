#pragma once
// Checks the records of a Produce against the schema registry, which is a later module. One for each shard.

#include <functional>
#include <span>
#include <string>

#include <moldau/metadata/record_checks.h>
#include <moldau/net/service.h>
#include <moldau/replication/partition.h>

namespace moldau::api {

struct CheckedBatch {
    std::string topic;
    metadata::RecordChecks checks;
    ByteView records;                     ///< as the client has sent them
    replication::AppendOutcome* outcome;  ///< gets an error unless the batch may be appended
    const net::Request* request;
    std::size_t part = 0;  ///< its place in the request
    bool is_decided = false;
};

/// The request whose batches wait for their check. Called on its shard.
class CheckedRequest {
 public:
    virtual ~CheckedRequest() = default;
    /// Returns whether the registry would show the subject to the request's user.
    virtual bool may_read_subject(std::string_view subject) const = 0;
    /// Counts a worker's time towards the user's quota.
    virtual void charge(runtime::Duration time) = 0;
    /// Returns work for any thread, which validates an undecided batch so that its append need not decompress it.
    virtual runtime::Task<std::function<void()>> validation_of(const CheckedBatch& batch) = 0;
    /// Appends the batches that are decided, which frees the memory of rebuilt ones.
    virtual void append_decided() = 0;
};

class RecordChecker {
 public:
    virtual ~RecordChecker() = default;
    /// Decides as far as it can without waiting. Returns whether that was all.
    virtual bool decide_now(std::span<CheckedBatch> batches) = 0;
    /// Decides on the remaining batches.
    virtual runtime::Task<void> decide(std::span<CheckedBatch> batches, CheckedRequest& request) = 0;
};

}  // namespace moldau::api
