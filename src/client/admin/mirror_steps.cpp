#include "mirror_steps.h"

#include <moldau/base/plural.h>
#include <moldau/metadata/mirrors.h>
#include <moldau/runtime/backoff.h>

namespace moldau::client {

using metadata::MirrorState;
using runtime::Task;

namespace {

constexpr runtime::Duration first_mirror_pause = std::chrono::milliseconds(20);
constexpr runtime::Duration last_mirror_pause = std::chrono::milliseconds(500);
/// An operation does not fail for a partition without a leader.
constexpr runtime::Duration mirror_leader_timeout = std::chrono::seconds(5);

}  // namespace

Task<Outcome<>> repeat_mirror_step(const MirrorOperation& operation,
                                   std::function<MirrorStep(const MirrorOverview&)> step) {
    runtime::Shard& shard = operation.session.shard();
    for (runtime::Backoff backoff(first_mirror_pause, last_mirror_pause);;) {
        const Outcome<MirrorOverview> overview = co_await fetch_mirrors(operation.session);
        Outcome<std::string> awaited = overview ? Outcome<std::string>() : std::unexpected(overview.error());
        if (overview) awaited = co_await step(*overview);
        if (awaited && awaited->empty()) co_return Outcome<>();
        if (!awaited && !awaited.error().retriable) co_return std::unexpected(awaited.error());
        const std::string reason = awaited ? *awaited : awaited.error().message;
        if (shard.now() >= operation.deadline)
            co_return failed(FailureKind::timed_out,
                             fmt::format("not done in time: {}. The command can be repeated", reason));
        operation.on_waiting(reason);
        co_await runtime::sleep_until(shard, shard.now() + backoff.next());
    }
}

const MirroredTopic& mirrored_topic(const MirrorOverview& overview, const std::string& name) {
    static const MirroredTopic ordinary{};
    const auto found = overview.topics.find(name);
    return found == overview.topics.end() ? ordinary : found->second;
}

std::unexpected<Failure> wrong_mirror_state(const std::string& name, const MirroredTopic& topic) {
    if (topic.state == MirrorState::none)
        return failed(FailureKind::not_found, fmt::format("topic '{}' is in no mirror", name));
    const char* advice =
        topic.state == MirrorState::restoring ? "; unless it still runs, repeat 'moldau mirror restore'" : "";
    return failed(FailureKind::other,
                  fmt::format("topic '{}' is {} in mirror '{}'{}", name, name_of(topic.state), topic.mirror, advice));
}

MirrorStep change_mirror_states(const MirrorOperation& operation, const MirrorOverview& overview,
                                NextMirrorState next) {
    std::vector<MirrorTopicChange> changes;
    std::size_t changing = 0;
    for (const std::string& name : operation.topics) {
        const MirroredTopic& topic = mirrored_topic(overview, name);
        const std::optional<MirrorState> state = next(topic);
        if (!state || (is_copy(topic.state) && topic.mirror != operation.mirror))
            co_return wrong_mirror_state(name, topic);
        // Without settings, a change only confirms the state. The report of an ordinary topic lacks its partitions.
        constexpr std::size_t assumed_partitions = 100;
        MirrorTopicChange& change =
            changes.emplace_back(name, topic.state, MirrorChanges(),
                                 topic.state == MirrorState::none ? assumed_partitions : topic.partitions.size());
        if (*state == topic.state) continue;
        ++changing;
        if (topic.state != MirrorState::none) change.expected_epochs = topic.epoch_sum;
        const bool is_ordinary = *state == MirrorState::none;
        change.settings[std::string(metadata::mirror_keys::state)] =
            is_ordinary ? std::nullopt : std::optional(std::string(name_of(*state)));
        change.settings[std::string(metadata::mirror_keys::name)] =
            is_ordinary ? std::nullopt : std::optional(operation.mirror);
    }
    CLI_CO_TRY(failures, co_await change_mirror_topics(operation.session, std::move(changes)));
    for (const auto& [name, failure] : failures) co_return std::unexpected(failure);
    co_return changing == 0 ? "" : fmt::format("the state of {} is changing", counted(changing, "topic"));
}

Task<Outcome<>> reach_mirror_states(const MirrorOperation& operation, NextMirrorState next) {
    CLI_CO_CHECK(co_await repeat_mirror_step(
        operation, [&](const MirrorOverview& overview) { return change_mirror_states(operation, overview, next); }));
    MirrorOperation briefly = operation;
    briefly.deadline = operation.session.shard().now() + mirror_leader_timeout;
    // NOLINTNEXTLINE(*-capturing-lambda-coroutines): the lambda outlives the awaited call.
    const auto await_leaders = [&](const MirrorOverview& overview) -> MirrorStep {
        co_return first_partition_reason(overview, operation.topics, [](const MirrorPartition&) { return ""; });
    };
    static_cast<void>(co_await repeat_mirror_step(briefly, await_leaders));
    co_return Outcome<>();
}

std::string first_partition_reason(const MirrorOverview& overview, const std::vector<std::string>& topics,
                                   const std::function<std::string(const MirrorPartition&)>& reason) {
    for (const std::string& name : topics) {
        const auto& partitions = mirrored_topic(overview, name).partitions;
        for (std::size_t index = 0; index < partitions.size(); ++index) {
            const std::optional<MirrorPartition>& partition = partitions[index];
            const std::string text = partition ? reason(*partition) : "its leader has not responded";
            if (!text.empty()) return fmt::format("{}-{}: {}", name, index, text);
        }
    }
    return {};
}

Outcome<> check_none_stopped(const MirrorOverview& overview, const std::vector<std::string>& topics) {
    for (const std::string& name : topics) {
        const auto& partitions = mirrored_topic(overview, name).partitions;
        for (std::size_t index = 0; index < partitions.size(); ++index)
            if (const auto& partition = partitions[index]; partition && partition->needs_operator())
                return failed(
                    FailureKind::other,
                    fmt::format(
                        "{}-{} has {}: {}{}", name, index, name_of(partition->phase), partition->problem,
                        partition->phase == protocol::MirrorPhase::diverged ? "; see 'moldau mirror restore'" : ""));
    }
    return {};
}

std::string reason_not_copying(const MirrorPartition& partition) {
    if (partition.phase == protocol::MirrorPhase::copying) return {};
    return partition.problem.empty() ? "it is being compared with the source" : partition.problem;
}

std::string reason_not_settled(const MirrorPartition& partition) {
    if (std::min(partition.high_watermark, partition.replicated_end) < partition.log_end)
        return "its last records are not on all in-sync replicas";
    return partition.open_transactions == 0 ? "" : "a transaction is open";
}

}  // namespace moldau::client
