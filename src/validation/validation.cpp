#include <atomic>

#include <moldau/metrics/text_format.h>
#include <moldau/validation/validation.h>

#include "shard_checker.h"

namespace moldau::validation {
namespace {

using runtime::Task;

bool has_checked_topic(const metadata::Image& image) {
    bool is_found = false;
    for (const auto& [resource, settings] : image.configs)
        is_found = is_found || metadata::record_checks_of(settings).is_on();
    return is_found;
}

class NodeValidation final : public Validation {
 public:
    NodeValidation(std::span<runtime::Shard* const> shards, Options options)
        : first_(*shards.front()), options_(std::move(options)) {
        for (runtime::Shard* shard : shards) {
            ShardChecker::Source source{std::bind_front(&NodeValidation::find, this, std::ref(*shard)),
                                        [this] { return has_directory_ ? directory_->revision() : 0; }};
            checkers_.push_back(std::make_unique<ShardChecker>(*shard, std::move(source), options_.workers));
        }
    }

    api::RecordChecker& on_shard(unsigned index) override { return *checkers_[index]; }

    void start(std::function<const metadata::Image&()> image) override {
        runtime::spawn(first_, preload(std::move(image), preloading_.enter()));
    }

    Task<void> stop() override {
        is_stopped_ = true;
        stopped_.notify_all();
        if (thread_ != nullptr) co_await runtime::run_on(first_, *thread_, [this] { return directory().stop(); });
        for (const auto& each : checkers_)
            co_await runtime::run_on(first_, each->shard(), [&each] { return each->stop(); });
        co_await preloading_.close();
    }

    Task<std::string> metrics() override {
        CheckCounts sum;
        for (const auto& each : checkers_) {
            const CheckCounts counts =
                co_await runtime::call_on(first_, each->shard(), [&each] { return each->counts(); });
            sum.accepted_records += counts.accepted_records;
            sum.deferred_batches += counts.deferred_batches;
            for (const auto& [topic, count] : counts.rejected_batches) sum.rejected_batches[topic] += count;
        }
        std::string out;
        if (thread_ == nullptr && sum.rejected_batches.empty()) co_return out;
        const auto add = [&out](std::string_view name, std::uint64_t value, std::string_view help) {
            metrics::write_header(out, name, metrics::Type::counter, help);
            metrics::write_sample(out, name, "", value);
        };
        add("moldau_schema_accepted_records_total", sum.accepted_records,
            "Records that passed the check of their schemas.");
        add("moldau_schema_deferred_batches_total", sum.deferred_batches,
            "Batches that got a retriable error, because _schemas was not available.");
        constexpr std::string_view rejected = "moldau_schema_rejected_batches_total";
        metrics::write_header(out, rejected, metrics::Type::counter, "Batches that failed the check of their schemas.");
        for (const auto& [topic, count] : sum.rejected_batches)
            metrics::write_sample(out, rejected, metrics::label("topic", topic), count);
        co_return out;
    }

 private:
    Task<void> preload(std::function<const metadata::Image&()> image, [[maybe_unused]] runtime::Gate::Hold hold) {
        for (decltype(metadata::Image::configs) seen; !is_stopped_ && thread_ == nullptr;) {
            if (std::exchange(seen, image().configs) != image().configs && has_checked_topic(image())) {
                (void)co_await find(first_, "", {}, false);
            } else {
                co_await stopped_.wait(first_.now() + std::chrono::seconds(1));
            }
        }
    }

    Task<Result<registry::Listing>> find(runtime::Shard& home, std::string context, std::set<schema::SchemaId> ids,
                                         bool needs_proof) {
        runtime::Shard* thread = co_await runtime::call_on(home, first_, [this] {
            if (thread_ == nullptr && !is_stopped_) thread_ = &options_.start_thread();
            return thread_;
        });
        if (thread == nullptr) co_return fail(Errc::closed, "the broker stops");
        co_return co_await runtime::run_on(home, *thread, [&] { return directory().find(context, ids, needs_proof); });
    }

    /// Requires: on `thread_`.
    registry::Directory& directory() {
        if (!has_directory_) directory_ = registry::make_directory(*thread_, options_.transport, options_.brokers);
        has_directory_ = true;
        return *directory_;
    }

    runtime::Shard& first_;
    const Options options_;
    std::vector<std::unique_ptr<ShardChecker>> checkers_;
    runtime::Shard* thread_ = nullptr;
    std::unique_ptr<registry::Directory> directory_;
    std::atomic<bool> has_directory_ = false;  ///< publishes it to the shards
    bool is_stopped_ = false;
    runtime::Signal stopped_{first_};
    runtime::Gate preloading_{first_};
};

}  // namespace

std::unique_ptr<Validation> make_validation(std::span<runtime::Shard* const> shards, Options options) {
    return std::make_unique<NodeValidation>(shards, std::move(options));
}

}  // namespace moldau::validation
