#pragma once
// The records of a tiered partition that are in remote storage (ADR 0020). The module remote implements it. All calls
// are made on the partition's shard.

#include <functional>
#include <optional>
#include <vector>

#include <moldau/storage/log.h>

namespace moldau::replication {

struct RemoteRecords {
    storage::LogSlice slice;
    std::vector<storage::AbortedTransaction> aborted{};
};

class RemoteLog {
 public:
    virtual ~RemoteLog() = default;

    /// Reads below the local start. Returns `nullopt` if that needs a download; PartitionTiering::on_remote_change()
    /// follows. Errors: corrupt; io for a missing copy or object.
    virtual Result<std::optional<RemoteRecords>> read(const storage::ReadRequest& request, bool lists_aborted) = 0;

    /// Returns the first record with at least that timestamp, if it is below the local start at the time of return.
    virtual runtime::Task<Result<std::optional<storage::TimestampAndOffset>>> find_by_timestamp(Timestamp target) = 0;
    /// Returns the largest timestamp below the local start; `nullopt` while the catalogue is loading.
    virtual std::optional<Timestamp> max_timestamp() = 0;
    /// Returns the newest time and the end of the first copy that ends after `offset`, if the catalogue has one.
    virtual std::optional<storage::TimestampAndOffset> find_copy(Offset offset) = 0;
    /// Returns the first offset that awaits its upload; `nullopt` while the catalogue is loading.
    virtual std::optional<Offset> copied_end() = 0;

    /// follower.fetch.last.tiered.offset.enable
    virtual bool starts_at_last_copy() const = 0;
    using AskLeader = std::function<runtime::Task<Result<storage::EpochEnd>>(LeaderEpoch)>;
    /// Downloads the state at the end of a copy that reaches `offset` and belongs to the leader's history.
    virtual runtime::Task<Result<storage::LogState>> download_state(Offset offset, AskLeader end_of_epoch) = 0;
};

}  // namespace moldau::replication
