#include <algorithm>

#include <moldau/base/plural.h>
#include <moldau/client/admin/mirror_comparison.h>

#include "mirror_steps.h"

namespace moldau::client {

using metadata::MirrorState;
using runtime::Task;

namespace {

constexpr runtime::Duration catch_up_time = std::chrono::seconds(2);
/// For a comparison of records that makes no progress.
constexpr runtime::Duration record_progress_timeout = std::chrono::minutes(1);
constexpr runtime::Duration record_retry_pause = std::chrono::milliseconds(500);
constexpr std::size_t max_named_differences = 10;

MirrorDifference difference_of(std::string_view kind, std::string topic, std::string message) {
    return {std::string(kind), std::move(topic), std::move(message)};
}

/// `source_end`: `nullopt` if the source was not asked.
std::optional<MirrorDifference> compare_partition(const std::string& topic, std::int32_t index,
                                                  const MirrorPartition* partition, std::optional<Offset> source_end) {
    const auto found = [&](std::string_view kind, std::string_view text) {
        return difference_of(kind, topic, fmt::format("partition {} {}", index, text));
    };
    if (partition == nullptr) return found(log_differences::lag, "is unknown, because its leader has not responded");
    if (partition->phase == protocol::MirrorPhase::diverged)
        return found(log_differences::diverged,
                     fmt::format("has diverged: {}; see 'moldau mirror restore'", partition->problem));
    if (partition->phase == protocol::MirrorPhase::stopped)
        return found(log_differences::stopped,
                     "has stopped, and lacks an unknown number of records: " + partition->problem);
    if (partition->phase != protocol::MirrorPhase::copying)
        return found(log_differences::lag, "lacks an unknown number of records: " + reason_not_copying(*partition));
    if (source_end == no_offset) return found(log_differences::lag, "has no leader at the source");
    const std::int64_t behind = source_end.value_or(partition->source_end) - partition->high_watermark;
    if (behind > 0)
        return found(log_differences::lag, fmt::format("is {} behind the source", counted(behind, "record")));
    return std::nullopt;
}

/// Returns the first difference of each kind. `source`: null if it was not asked.
std::vector<MirrorDifference> compare_ends(const std::string& name, const MirroredTopic& topic,
                                           const SourceInfo* source) {
    if (!is_copy(topic.state)) return {};
    if (topic.state == MirrorState::paused)
        return {difference_of(round_problems::paused, name, "it is paused, so its groups and settings are not copied")};
    if (topic.state != MirrorState::mirroring)
        return {difference_of(log_differences::lag, name, "it is being restored")};
    const std::vector<Offset>* ends = nullptr;
    if (source != nullptr) {
        const auto found = source->topics.find(name);
        if (found == source->topics.end())
            return {difference_of(log_differences::stopped, name,
                                  "the source has deleted it, created it again, or hides it from the mirror's user")};
        ends = &found->second.log_ends;
        if (ends->size() > topic.partitions.size())
            return {
                difference_of(log_differences::lag, name, fmt::format("the source has {} partitions", ends->size()))};
    }
    std::vector<MirrorDifference> differences;
    for (std::size_t index = 0; index < topic.partitions.size(); ++index) {
        std::optional<Offset> end;
        if (ends != nullptr) end = index < ends->size() ? (*ends)[index] : no_offset;
        const auto number = static_cast<std::int32_t>(index);
        auto difference = compare_partition(name, number, topic.find(number), end);
        if (difference && std::ranges::count(differences, difference->kind, &MirrorDifference::kind) == 0)
            differences.push_back(std::move(*difference));
    }
    return differences;
}

std::vector<MirrorDifference> compare_all_ends(const MirrorOperation& operation, const MirrorOverview& overview,
                                               const SourceInfo* source) {
    std::vector<MirrorDifference> differences;
    for (const std::string& name : operation.topics)
        std::ranges::move(compare_ends(name, mirrored_topic(overview, name), source), std::back_inserter(differences));
    return differences;
}

/// Returns the problems of a round that concern the operation.
std::vector<MirrorDifference> select_problems(const MirrorOperation& operation, std::vector<RoundProblem> problems) {
    using namespace round_problems;
    const std::set<std::string_view> selected(operation.topics.begin(), operation.topics.end());
    std::erase_if(problems, [&](const RoundProblem& problem) {
        if (problem.subject.empty() || problem.kind == offsets || selected.contains(problem.subject)) return false;
        return !operation.is_for_all || !is_of_kind(problem, {conflict, topic, schemas});
    });
    return problems;
}

bool has_grown(const MirroredTopic& topic, const SourceInfo& source, const std::string& name) {
    const auto found = source.topics.find(name);
    for (std::size_t index = 0; found != source.topics.end() && index < found->second.log_ends.size(); ++index)
        if (const MirrorPartition* partition = topic.find(static_cast<std::int32_t>(index));
            partition != nullptr && partition->log_end > found->second.log_ends[index])
            return true;
    return false;
}

Task<void> await_source_ends(MirrorOperation operation, const SourceInfo& source) {
    operation.deadline = operation.session.shard().now() + catch_up_time;
    operation.on_waiting = [](const std::string&) {};
    // NOLINTNEXTLINE(*-capturing-lambda-coroutines): the lambda outlives the awaited call.
    const auto find_lag = [&](const MirrorOverview& overview) -> MirrorStep {
        const std::vector<MirrorDifference> differences = compare_all_ends(operation, overview, &source);
        co_return std::ranges::count(differences, log_differences::lag, &MirrorDifference::kind) > 0 ? "lag" : "";
    };
    static_cast<void>(co_await repeat_mirror_step(operation, find_lag));
}

/// It may take hours, so only a lack of progress ends it.
Task<Outcome<std::vector<MirrorDifference>>> compare_records(const MirrorOperation& operation,
                                                             std::vector<std::string> topics, std::int64_t offsets) {
    runtime::Shard& shard = operation.session.shard();
    RecordProgress last;
    runtime::TimePoint deadline = shard.now() + record_progress_timeout;
    while (true) {
        Outcome<RecordProgress> progress =
            co_await compare_mirrored_records(operation.session, operation.mirror, topics, last.comparison);
        if (progress && progress->comparison == 0) co_return std::move(progress->differences);
        if (progress && progress->compared_offsets != last.compared_offsets)
            deadline = shard.now() + record_progress_timeout;
        if (!progress && (!progress.error().retriable || shard.now() >= deadline))
            co_return std::unexpected(progress.error());
        if (shard.now() >= deadline)
            co_return failed(FailureKind::timed_out, "the comparison of the records makes no progress");
        if (progress) {
            last = std::move(*progress);
        } else {
            co_await runtime::sleep_until(shard, shard.now() + record_retry_pause);
        }
        operation.on_waiting(fmt::format("the records are being compared: {} of {} offsets", last.compared_offsets,
                                         std::max(offsets, last.compared_offsets)));
    }
}

/// Replaces doubts by the result of reading the records.
Task<Outcome<>> resolve_doubts(const MirrorOperation& operation, const MirrorOverview& overview, RecordScope scope,
                               std::vector<MirrorDifference>& differences) {
    using namespace round_problems;
    const auto is_doubt = [](const MirrorDifference& each) { return is_of_kind(each, {unverified, unwatched}); };
    const auto is_verified = [&](const MirrorDifference& each) {
        return is_doubt(each) && operation.verified->contains(mirrored_topic(overview, each.subject).id);
    };
    std::erase_if(differences, is_verified);
    std::set<std::string> chosen;
    if (scope == RecordScope::all) chosen.insert(operation.topics.begin(), operation.topics.end());
    for (const MirrorDifference& each : differences)
        if (scope != RecordScope::none && is_doubt(each)) chosen.insert(each.subject);
    for (const MirrorDifference& each : differences)
        if (is_of_kind(each, {log_differences::lag, log_differences::diverged, log_differences::stopped}))
            chosen.erase(each.subject);
    std::erase_if(chosen, [&](const std::string& name) {
        return mirrored_topic(overview, name).state != MirrorState::mirroring;
    });
    if (chosen.empty()) co_return Outcome<>();
    std::int64_t offset_count = 0;
    for (const std::string& name : chosen)
        for (const auto& partition : mirrored_topic(overview, name).partitions)
            offset_count += partition ? partition->high_watermark - partition->log_start : 0;
    CLI_CO_TRY(found, co_await compare_records(operation, {chosen.begin(), chosen.end()}, offset_count));
    std::erase_if(differences, [&](const MirrorDifference& each) {
        return chosen.contains(each.subject) && (is_doubt(each) || is_of_kind(each, {deletions, records}));
    });
    for (MirrorDifference& each : found) {
        chosen.erase(each.subject);
        differences.push_back(std::move(each));
    }
    for (const std::string& name : chosen) operation.verified->insert(mirrored_topic(overview, name).id);
    co_return Outcome<>();
}

}  // namespace

bool is_of_kind(const MirrorDifference& difference, std::initializer_list<std::string_view> kinds) {
    return std::ranges::count(kinds, difference.kind) > 0;
}

bool passes_by_itself(const MirrorDifference& difference) {
    using namespace round_problems;
    // A doubt remains only while the topic is behind, and its records are read afterwards.
    return is_of_kind(difference, {log_differences::lag, offsets, incomplete, uncompared, group, resetting, in_use,
                                   unverified, unwatched, schemas_pending});
}

Task<Outcome<MirrorComparison>> compare_with_source(const MirrorOperation& operation, RecordScope scope) {
    CLI_CO_TRY(source, co_await fetch_source_ends(operation.session, operation.mirror));
    co_await await_source_ends(operation, source);
    CLI_CO_TRY(last_round, co_await synchronize_mirror(operation.session, operation.mirror));
    // The problems beside such a failure date from an earlier round.
    for (const RoundProblem& problem : last_round.problems)
        if (problem.kind == round_problems::round)
            co_return std::unexpected(Failure{FailureKind::other, problem.to_text(), true});
    CLI_CO_TRY(overview, co_await fetch_mirrors(operation.session));
    MirrorComparison comparison{.differences = compare_all_ends(operation, overview, &source),
                                .active_groups = std::move(last_round.active_groups)};
    for (MirrorDifference& problem : select_problems(operation, std::move(last_round.problems))) {
        const bool is_note = problem.is_warning() ||
                             is_of_kind(problem, {round_problems::acls_stopped, round_problems::expired}) ||
                             (problem.kind == round_problems::incomplete &&
                              has_grown(mirrored_topic(overview, problem.subject), source, problem.subject));
        (is_note ? comparison.notes : comparison.differences).push_back(std::move(problem));
    }
    CLI_CO_CHECK(co_await resolve_doubts(operation, overview, scope, comparison.differences));
    co_return comparison;
}

std::vector<MirrorDifference> known_differences(const MirrorOperation& operation, const MirrorOverview& overview) {
    std::vector<MirrorDifference> differences = compare_all_ends(operation, overview, nullptr);
    if (const auto mirror = overview.mirrors.find(operation.mirror); mirror != overview.mirrors.end())
        for (MirrorDifference& problem : select_problems(operation, mirror->second.problems))
            if (problem.needs_operator() || problem.kind == round_problems::resetting)
                differences.push_back(std::move(problem));
    return differences;
}

Outcome<> check_no_loss(const MirrorOperation& operation, const std::vector<MirrorDifference>& differences,
                        std::initializer_list<std::string_view> removed) {
    if (operation.accepts_loss) return {};
    std::string text;
    std::size_t count = 0;
    for (const MirrorDifference& difference : differences)
        if (!passes_by_itself(difference) && !is_of_kind(difference, removed) && ++count <= max_named_differences)
            text += fmt::format("\n  {}", difference.to_text());
    if (count == 0) return {};
    if (count > max_named_differences)
        text += fmt::format("\n  and {} more; see 'moldau mirror verify'", count - max_named_differences);
    return failed(
        FailureKind::other,
        fmt::format("the clusters differ:{}\nRemove the causes, select only the unaffected topics with --topics, or "
                    "accept the loss with --accept-loss",
                    text));
}

}  // namespace moldau::client
