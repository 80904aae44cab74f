#include "shard_checker.h"

#include <algorithm>

#include <moldau/base/log.h>

namespace moldau::validation {

using protocol::ErrorCode;
using runtime::Task;

namespace {

constexpr runtime::Duration longest_content_check = std::chrono::seconds(10);
constexpr runtime::Duration rejection_log_interval = std::chrono::seconds(10);
/// Of records after decompression, for one request on a shard.
constexpr std::size_t max_bytes_on_shard = 1 << 20;
/// Of validations, in decompressed bytes. Other connections then get their turn.
constexpr std::size_t max_cost_in_one_turn = 4 << 20;
constexpr std::size_t max_cached_schemas = 10'000;
constexpr std::size_t max_counted_topics = 10'000;

/// All clients retry this code, and do not ask for metadata before.
constexpr ErrorCode try_again = ErrorCode::not_enough_replicas;

Findings deferral(std::string_view reason) {
    return {.outcome = {.error = try_again, .message = fmt::format("the schemas cannot be checked now: {}", reason)}};
}

std::size_t usual_decompressed_bytes(std::span<const api::CheckedBatch> batches) {
    std::size_t bytes = 0;
    for (const api::CheckedBatch& batch : batches) bytes += batch.records.size();
    return protocol::RequestAllowance::usual_compression * bytes;
}

/// Grows with the request's size, because a connection may send many small ones at once.
std::size_t shard_budget_of(std::span<const api::CheckedBatch> batches) {
    return std::min(usual_decompressed_bytes(batches), max_bytes_on_shard);
}

/// Without logins, the client id is all that tells users apart.
std::string user_of(const net::Request& request) {
    const std::string& principal = request.peer->principal;
    return principal == "User:ANONYMOUS" ? request.client_id.substr(0, 100).insert(0, ":") : principal;
}

/// Adds the details that the user may see, and takes the errors from the request's allowance.
void finish_errors(Findings& findings, const api::CheckedRequest& request, std::size_t& errors_left) {
    std::vector<protocol::RecordError>& errors = findings.outcome.record_errors;
    if (errors.empty()) return;
    std::map<const registry::ListedSchema*, bool> readable;
    for (std::size_t i = 0; i < errors.size(); ++i) {
        const ErrorDetail& detail = findings.details.at(i);
        if (detail.text.empty()) continue;
        const auto [entry, is_new] = readable.try_emplace(detail.schema.get());
        if (is_new)
            entry->second = std::ranges::any_of(
                detail.schema->subjects, [&request](const auto& subject) { return request.may_read_subject(subject); });
        if (entry->second) errors[i].message += detail.text;
    }
    findings.outcome.message =
        fmt::format("record {} of the batch: {}", errors.front().batch_index, errors.front().message);
    errors.resize(std::min(errors.size(), errors_left));
    errors.shrink_to_fit();
    errors_left -= errors.size();
}

}  // namespace

ShardChecker::SharedSchemas& ShardChecker::cache_of(const std::string& context, std::uint64_t revision) {
    if (std::exchange(revision_, revision) != revision) cache_.clear();
    SharedSchemas& cached = cache_[context];
    if (!cached) cached = std::make_shared<const KnownSchemas>();
    return cached;
}

std::optional<Findings> ShardChecker::accept_quickly(const api::CheckedBatch& batch, std::size_t& budget) {
    if (!batch.checks.is_on()) return Findings();
    if (batch.checks.checks_contents || batch.records.size() > budget) return std::nullopt;
    Findings findings = check_batch(batch, *cache_of(batch.checks.context, source_.revision()), decompressor_, budget);
    budget -= std::min(budget, findings.bytes);
    if (findings.outcome.error != ErrorCode::none) return std::nullopt;
    return findings;
}

bool ShardChecker::decide_now(std::span<api::CheckedBatch> batches, api::CheckedRequest& request) {
    std::size_t budget = shard_budget_of(batches);
    std::size_t cost = 0;
    for (api::CheckedBatch& batch : batches) {
        if (cost > max_cost_in_one_turn) return false;
        std::optional<Findings> findings = accept_quickly(batch, budget);
        if (!findings || !request.validate_quickly(batch, cost)) return false;
        conclude(batch, std::move(*findings));
    }
    return true;
}

Task<void> ShardChecker::decide(std::span<api::CheckedBatch> batches, api::CheckedRequest& request) {
    const runtime::Gate::Hold hold = calls_.enter();
    protocol::RequestAllowance left;
    left.decompressed_bytes += usual_decompressed_bytes(batches);
    std::size_t budget = shard_budget_of(batches);
    std::optional<std::string> outage;
    std::size_t decided_bytes = 0;
    for (api::CheckedBatch& batch : batches) {
        if (batch.is_decided) continue;
        const std::size_t max_bytes = std::min(left.decompressed_bytes, max_checked_batch_bytes);
        const runtime::TimePoint begin = shard_.now();
        std::optional<Findings> findings = accept_quickly(batch, budget);
        request.charge(shard_.now() - begin);
        if (!findings) findings = co_await examine(batch, max_bytes, request, outage);
        if (findings->outcome.error != ErrorCode::message_too_large) decided_bytes += co_await validate(batch, request);
        if (findings->outcome.error == ErrorCode::message_too_large && max_bytes < max_checked_batch_bytes)
            findings->outcome.message =
                "the batches of the request are too large together after decompression; send less at once";
        left.decompressed_bytes -= std::min(left.decompressed_bytes, findings->bytes);
        decided_bytes += findings->bytes;
        finish_errors(*findings, request, left.record_errors);
        conclude(batch, std::move(*findings));
        if (decided_bytes > max_bytes_on_shard) {
            decided_bytes = 0;
            request.append_decided();
        }
        co_await runtime::yield(shard_);
    }
}

Task<std::size_t> ShardChecker::validate(const api::CheckedBatch& batch, api::CheckedRequest& request) {
    std::size_t cost = 0;
    const runtime::TimePoint begin = shard_.now();
    const bool is_validated = request.validate_quickly(batch, cost);
    request.charge(shard_.now() - begin);
    if (is_validated || is_stopping_) co_return cost;
    co_await run_in_turn(batch, request, request.validation_of(batch));
    co_return max_cost_in_one_turn;
}

Task<Findings> ShardChecker::examine(const api::CheckedBatch& batch, std::size_t max_bytes,
                                     api::CheckedRequest& request, std::optional<std::string>& outage) {
    const SharedSchemas cached = cache_of(batch.checks.context, source_.revision());
    Findings findings = co_await check_in_turn(batch, *cached, max_bytes, request);
    std::set<schema::SchemaId> proven;
    // The id in a prefix shows only once the schema in the header is known, so a second proof may be needed.
    for (const bool needs_proof : {false, true, true}) {
        if (!findings.is_doubtful || std::ranges::includes(proven, findings.ids)) break;
        Result<KnownSchemas> found = fail(Errc::closed, outage.value_or(""));
        if (!outage) found = co_await look_up(batch.checks.context, findings.ids, needs_proof);
        if (!found) {
            outage = found.error().message;
            co_return Findings{.outcome = deferral(*outage).outcome, .bytes = findings.bytes};
        }
        if (needs_proof) proven = findings.ids;
        findings = co_await check_in_turn(batch, *found, max_bytes, request);
    }
    co_return findings;
}

Task<Findings> ShardChecker::check_in_turn(const api::CheckedBatch& batch, const KnownSchemas& known,
                                           std::size_t max_bytes, api::CheckedRequest& request) {
    if (is_stopping_) co_return deferral("the broker stops");
    Findings findings;
    co_await run_in_turn(batch, request, [&] {
        protocol::Decompressor decompressor;
        const runtime::TimePoint deadline = shard_.now() + longest_content_check;
        findings = check_batch(batch, known, decompressor, max_bytes,
                               [&] { return !is_stopping_ && shard_.now() < deadline; });
    });
    if (is_stopping_) co_return deferral("the broker stops");
    co_return findings;
}

Task<void> ShardChecker::run_in_turn(const api::CheckedBatch& batch, api::CheckedRequest& request,
                                     std::function<void()> work) {
    const auto user = turns_.try_emplace(user_of(*batch.request)).first;
    std::list<runtime::Signal>& line = user->second;
    runtime::Signal& turn = line.emplace_back(shard_);
    if (line.size() > 1) co_await turn.wait();
    const runtime::Duration time = co_await runtime::run_on_worker(workers_, shard_, [&] {
        const runtime::TimePoint begin = shard_.now();
        work();
        return shard_.now() - begin;
    });
    line.pop_front();
    if (line.empty()) {
        turns_.erase(user);
    } else {
        line.front().notify_all();
    }
    request.charge(time);
}

Task<void> ShardChecker::stop() {
    is_stopping_ = true;
    co_await calls_.close();
}

Task<Result<KnownSchemas>> ShardChecker::look_up(const std::string& context, std::set<schema::SchemaId> ids,
                                                 bool needs_proof) {
    MOLDAU_CO_TRY(listing, co_await source_.find(context, std::move(ids), needs_proof));
    KnownSchemas found;
    for (auto& [id, listed] : listing.schemas)
        if (!listed.subjects.empty()) found[id] = std::make_shared<const registry::ListedSchema>(std::move(listed));
    SharedSchemas& cached = cache_of(context, listing.revision);
    if (std::ranges::any_of(found, [&cached](const auto& each) { return !cached->contains(each.first); })) {
        KnownSchemas grown = cached->size() > max_cached_schemas ? KnownSchemas() : *cached;
        grown.insert(found.begin(), found.end());
        cached = std::make_shared<const KnownSchemas>(std::move(grown));
    }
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
