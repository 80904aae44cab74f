#include "shard_checker.h"

#include <moldau/base/log.h>

namespace moldau::validation {

using protocol::ErrorCode;
using runtime::Task;

namespace {

/// A request that takes longer lets other work of the shard go between its batches.
constexpr runtime::Duration longest_check_in_turn = std::chrono::milliseconds(10);
constexpr runtime::Duration longest_content_check = std::chrono::seconds(10);
constexpr runtime::Duration rejection_log_interval = std::chrono::seconds(10);
constexpr std::size_t max_cached_schemas = 10'000;
constexpr std::size_t max_counted_topics = 10'000;

/// All clients retry this code, and do not ask for metadata before.
constexpr ErrorCode try_again = ErrorCode::not_enough_replicas;

Findings deferral(std::string_view reason) {
    return {.outcome = {.error = try_again, .message = fmt::format("the schemas cannot be checked now: {}", reason)}};
}

}  // namespace

KnownSchemas& ShardChecker::cache_of(const std::string& context, std::uint64_t revision) {
    if (std::exchange(revision_, revision) != revision) cache_.clear();
    return cache_[context];
}

bool ShardChecker::decide_now(std::span<api::CheckedBatch> batches) {
    const runtime::TimePoint deadline = shard_.now() + longest_check_in_turn;
    for (api::CheckedBatch& batch : batches) {
        if (batch.checks.checks_contents || shard_.now() > deadline) return false;
        Findings findings = check_batch(batch, cache_of(batch.checks.context, source_.revision()), decompressor_);
        if (findings.outcome.error != ErrorCode::none) return false;
        conclude(batch, std::move(findings));
    }
    return true;
}

Task<void> ShardChecker::decide(std::span<api::CheckedBatch> batches) {
    const runtime::Gate::Hold hold = calls_.enter();
    // After one timeout, the other batches of the request do not wait again.
    std::optional<Findings> failure = hold ? std::nullopt : std::optional(deferral("the broker stops"));
    std::size_t errors_left = protocol::RequestAllowance().record_errors;
    for (api::CheckedBatch& batch : batches) {
        if (batch.is_decided) continue;
        if (failure) {
            if (!decide_now({&batch, 1})) conclude(batch, *failure);
        } else {
            Findings findings = co_await examine(batch);
            if (findings.outcome.error == try_again) failure = findings;
            auto& errors = findings.outcome.record_errors;
            errors.resize(std::min(errors.size(), errors_left));
            errors.shrink_to_fit();
            errors_left -= errors.size();
            conclude(batch, std::move(findings));
        }
        if (&batch != &batches.back()) co_await runtime::yield(shard_);
    }
}

Task<Findings> ShardChecker::examine(const api::CheckedBatch& batch) {
    const KnownSchemas& cached = cache_of(batch.checks.context, source_.revision());
    Findings findings = check_batch(batch, cached, decompressor_);
    KnownSchemas used;
    if (!findings.is_doubtful)
        for (const schema::SchemaId& id : findings.ids) used[id] = cached.at(id);
    for (const bool needs_proof : {false, true}) {
        if (!findings.is_doubtful) break;
        Result<KnownSchemas> found = co_await look_up(batch.checks.context, findings.ids, needs_proof);
        if (!found) co_return deferral(found.error().message);
        used = std::move(*found);
        findings = check_batch(batch, used, decompressor_);
    }
    if (findings.outcome.error != ErrorCode::none || !batch.checks.checks_contents) co_return findings;
    co_return co_await runtime::run_on_worker(workers_, shard_, [&] {
        protocol::Decompressor decompressor;
        const runtime::TimePoint deadline = shard_.now() + longest_content_check;
        return check_batch(batch, used, decompressor, [&] { return shard_.now() < deadline; });
    });
}

Task<Result<KnownSchemas>> ShardChecker::look_up(const std::string& context, std::set<schema::SchemaId> ids,
                                                 bool needs_proof) {
    Result<registry::Listing> listing = co_await source_.find(context, std::move(ids), needs_proof);
    if (!listing) co_return std::unexpected(listing.error());
    KnownSchemas found;
    for (auto& [id, listed] : listing->schemas)
        if (!listed.subjects.empty()) found[id] = std::make_shared<const registry::ListedSchema>(std::move(listed));
    KnownSchemas& cached = cache_of(context, listing->revision);
    if (cached.size() > max_cached_schemas) cached.clear();
    cached.insert(found.begin(), found.end());
    co_return found;
}

void ShardChecker::conclude(api::CheckedBatch& batch, Findings findings) {
    const ErrorCode error = findings.outcome.error;
    if (error == ErrorCode::none) {
        counts_.accepted_records += findings.records;
    } else if (error == try_again) {
        ++counts_.deferred_batches;
    } else {
        if (counts_.rejected_batches.size() > max_counted_topics) counts_.rejected_batches.clear();
        ++counts_.rejected_batches[batch.topic];
    }
    if (error != ErrorCode::none && shard_.now() >= next_log_line_at_) {
        next_log_line_at_ = shard_.now() + rejection_log_interval;
        log::info("topic {} rejects a batch of {} (client '{:.100}'): {}", batch.topic, batch.request->peer->principal,
                  batch.request->client_id, findings.outcome.message.value_or(""));
    }
    *batch.outcome = std::move(findings.outcome);
    batch.is_decided = true;
}

}  // namespace moldau::validation
