#pragma once
// The log of a coordinator's partition as its driver uses it: read once from the start, then appended to. On the
// partition's shard.

#include <expected>
#include <functional>
#include <memory>
#include <span>
#include <string>

#include <moldau/base/result.h>
#include <moldau/coordinator/machine.h>
#include <moldau/protocol/error_code.h>
#include <moldau/protocol/record.h>
#include <moldau/replication/partition.h>
#include <moldau/runtime/async.h>
#include <moldau/runtime/disk.h>

namespace moldau::coordinator {

class PartitionLog {
 public:
    /// Receives the log's content in its order.
    struct Reader {
        std::function<Result<>(const LogEntry&, const protocol::RecordView&)> on_record;
        std::function<Result<>(ProducerId, bool commit)> on_marker;
    };

    PartitionLog(std::shared_ptr<replication::Partition> partition, runtime::Disk& disk)
        : partition_(std::move(partition)), disk_(disk) {}

    runtime::Shard& shard() const { return partition_->shard(); }
    std::string name() const;

    /// Gives `reader` all records and markers that were written before the call. Returns their end. The last ones may
    /// not be committed yet, which can take long while followers are gone.
    /// Errors: closed when this node ceases to lead; of the disk; corrupt, and those of `reader`.
    runtime::Task<Result<Offset>> load(Reader reader);

    /// How many of the first records fit into one batch; at least one.
    std::size_t count_that_fits(std::span<const Record> records) const;
    /// Returns where they end. `now`: their time. `transaction`: they become part of it. Requires: not empty.
    /// Without `is_awaited` they become durable with later records, by flush(), or within seconds.
    std::expected<Offset, protocol::ErrorCode> append(std::span<const Record> records, Timestamp now,
                                                      const std::optional<Producer>& transaction = std::nullopt,
                                                      bool is_awaited = true);
    /// Begins to make records durable that were appended without `is_awaited`.
    void flush() { partition_->flush_unawaited(); }
    /// Appends the marker that ends a transaction. Returns where it ends.
    std::expected<Offset, protocol::ErrorCode> append_marker(const replication::TransactionEnd& end);

    /// Calls `done` once what lies below `end` is committed, or with the error that prevents it.
    void when_committed(Offset end, std::move_only_function<void(protocol::ErrorCode)> done) {
        partition_->when_acknowledged(end, std::move(done));
    }

    /// Partition::confirm_leadership().
    runtime::Task<protocol::ErrorCode> confirm_leadership(runtime::TimePoint since, runtime::TimePoint deadline) {
        return partition_->confirm_leadership({.since = since, .deadline = deadline});
    }
    bool is_cut_off() const { return partition_->is_cut_off(); }

 private:
    std::shared_ptr<replication::Partition> partition_;
    runtime::Disk& disk_;
};

}  // namespace moldau::coordinator
