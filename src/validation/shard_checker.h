#pragma once
// Checks the batches that arrive on one shard. Cached schemas can accept a batch. Only a look-up that is proven to be
// current can reject an id, because its schema may just have been registered on another node. Contents are checked on
// workers, since a small record can take long.

#include <moldau/runtime/workers.h>

#include "batch_check.h"

namespace moldau::validation {

struct CheckCounts {
    std::uint64_t accepted_records = 0;
    std::uint64_t deferred_batches = 0;
    std::map<std::string, std::uint64_t> rejected_batches{};  ///< by topic
};

class ShardChecker final : public api::RecordChecker {
 public:
    /// registry::Directory, as called on this shard.
    struct Source {
        std::function<runtime::Task<Result<registry::Listing>>(std::string, std::set<schema::SchemaId>, bool)> find;
        std::function<std::uint64_t()> revision;
    };

    ShardChecker(runtime::Shard& shard, Source source, runtime::Workers* workers)
        : shard_(shard), source_(std::move(source)), workers_(workers) {}

    bool decide_now(std::span<api::CheckedBatch> batches) override;
    runtime::Task<void> decide(std::span<api::CheckedBatch> batches) override;

    runtime::Shard& shard() const { return shard_; }
    const CheckCounts& counts() const { return counts_; }
    runtime::Task<void> stop() { co_await calls_.close(); }

 private:
    /// Empties the cache first unless it is of `revision`. The result is valid until the task suspends.
    KnownSchemas& cache_of(const std::string& context, std::uint64_t revision);
    runtime::Task<Findings> examine(const api::CheckedBatch& batch);
    runtime::Task<Result<KnownSchemas>> look_up(const std::string& context, std::set<schema::SchemaId> ids,
                                                bool needs_proof);
    void conclude(api::CheckedBatch& batch, Findings findings);

    runtime::Shard& shard_;
    const Source source_;
    runtime::Workers* const workers_;
    std::map<std::string, KnownSchemas> cache_;  ///< by context; only registered ids
    std::uint64_t revision_ = 0;
    protocol::Decompressor decompressor_;
    CheckCounts counts_;
    runtime::TimePoint next_log_line_at_ = runtime::TimePoint::min();
    runtime::Gate calls_{shard_};
};

}  // namespace moldau::validation
