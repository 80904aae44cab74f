#pragma once
// Checks the records of a Produce against the schema registry, which is a later module, and keeps costly batches of any
// topic off the shards. One for each shard.

#include <functional>
#include <span>
#include <string>

#include <moldau/metadata/record_checks.h>
#include <moldau/net/service.h>
#include <moldau/replication/partition.h>

namespace moldau::api {

struct CheckedBatch {
    std::string topic;
    metadata::RecordChecks checks;        ///< off for a batch that only needs its validation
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
    /// Validates a batch, so that its append neither decompresses nor compresses it. Returns false if that needs a
    /// worker. Adds its effort to `cost`, in decompressed bytes.
    virtual bool validate_quickly(const CheckedBatch& batch, std::size_t& cost) = 0;
    /// Returns the validation as work for any thread.
    virtual std::function<void()> validation_of(const CheckedBatch& batch) = 0;
    /// Appends the batches that are decided, which frees the memory of rebuilt ones.
    virtual void append_decided() = 0;
};

class RecordChecker {
 public:
    virtual ~RecordChecker() = default;
    /// Decides as far as it can without waiting. Returns whether that was all.
    virtual bool decide_now(std::span<CheckedBatch> batches, CheckedRequest& request) = 0;
    /// Decides on the remaining batches.
    virtual runtime::Task<void> decide(std::span<CheckedBatch> batches, CheckedRequest& request) = 0;
};

}  // namespace moldau::api
