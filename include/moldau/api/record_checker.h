#pragma once
// Checks the records of a Produce against the schema registry, which is a later module. One for each shard.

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
    bool is_decided = false;
};

class RecordChecker {
 public:
    virtual ~RecordChecker() = default;
    /// Decides as far as it can without waiting. Returns whether that was all.
    virtual bool decide_now(std::span<CheckedBatch> batches) = 0;
    /// Decides on the remaining batches.
    virtual runtime::Task<void> decide(std::span<CheckedBatch> batches) = 0;
};

}  // namespace moldau::api
