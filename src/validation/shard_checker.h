#pragma once
// Checks the batches that arrive on one shard. Cached schemas can accept a batch. Only a look-up that is proven to be
// current can reject an id, because its schema may just have been registered on another node. The shard itself only
// accepts small batches by their ids. All else runs on workers, one batch of each user at a time. That includes
// the validation of costly batches, also for topics without checks.

#include <atomic>
#include <list>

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

    bool decide_now(std::span<api::CheckedBatch> batches, api::CheckedRequest& request) override;
    runtime::Task<void> decide(std::span<api::CheckedBatch> batches, api::CheckedRequest& request) override;

    runtime::Shard& shard() const { return shard_; }
    const CheckCounts& counts() const { return counts_; }
    runtime::Task<void> stop();

 private:
    /// Never changed, because workers read it.
    using SharedSchemas = std::shared_ptr<const KnownSchemas>;

    /// Empties the cache first unless it is of `revision`. The result is valid until the task suspends.
    SharedSchemas& cache_of(const std::string& context, std::uint64_t revision);
    /// Returns `nullopt` unless the batch is accepted. Takes the bytes that it decompresses from `budget`.
    std::optional<Findings> accept_quickly(const api::CheckedBatch& batch, std::size_t& budget);
    /// Validates the batch here or on a worker. Returns the cost, in decompressed bytes.
    runtime::Task<std::size_t> validate(const api::CheckedBatch& batch, api::CheckedRequest& request);
    /// `outage` is the reason why an earlier look-up has failed; this one then does not wait again.
    runtime::Task<Findings> examine(const api::CheckedBatch& batch, std::size_t max_bytes, api::CheckedRequest& request,
                                    std::optional<std::string>& outage);
    runtime::Task<Findings> check_in_turn(const api::CheckedBatch& batch, const KnownSchemas& known,
                                          std::size_t max_bytes, api::CheckedRequest& request);
    /// Runs `work` on a worker after the earlier work of the batch's user, and charges its time.
    runtime::Task<void> run_in_turn(const api::CheckedBatch& batch, api::CheckedRequest& request,
                                    std::function<void()> work);
    runtime::Task<Result<KnownSchemas>> look_up(const std::string& context, std::set<schema::SchemaId> ids,
                                                bool needs_proof);
    void conclude(api::CheckedBatch& batch, Findings findings);

    runtime::Shard& shard_;
    const Source source_;
    runtime::Workers* const workers_;
    std::map<std::string, SharedSchemas> cache_;  ///< by context; only registered ids
    std::uint64_t revision_ = 0;
    protocol::Decompressor decompressor_;
    /// By user: the batch that is on a worker, and those that wait. Each connection has at most one.
    std::map<std::string, std::list<runtime::Signal>> turns_;
    std::atomic<bool> is_stopping_ = false;
    CheckCounts counts_;
    runtime::TimePoint next_log_line_at_ = runtime::TimePoint::min();
    runtime::Gate calls_{shard_};
};

}  // namespace moldau::validation
