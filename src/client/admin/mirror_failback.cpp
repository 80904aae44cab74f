// The operations that make a former source follow its promoted copy.

#include <algorithm>

#include <moldau/base/plural.h>
#include <moldau/client/admin/mirror_comparison.h>
#include <moldau/metadata/mirrors.h>

#include "mirror_groups.h"
#include "mirror_steps.h"

namespace moldau::client {

using metadata::MirrorState;
using protocol::MirrorPhase;
using runtime::Task;

namespace {

MirrorStep check_attached(const MirrorOperation& operation) {
    CLI_CO_TRY(round, co_await synchronize_mirror(operation.session, operation.mirror));
    if (const auto failure = std::ranges::find(round.problems, round_problems::round, &RoundProblem::kind);
        failure != round.problems.end())
        co_return failure->to_text();
    for (const RoundProblem& problem : round.problems) {
        const bool is_selected = std::ranges::count(operation.topics, problem.subject) > 0;
        // The broker that runs the rounds may not know of the attachment yet.
        if (is_selected && (problem.kind == round_problems::conflict || problem.kind == round_problems::source_ahead))
            co_return problem.to_text();
        if (is_selected && problem.kind == round_problems::topic)
            co_return failed(FailureKind::other,
                             problem.to_text() + ". It is read-only; 'moldau mirror failover' makes it writable again");
    }
    co_return "";
}

MirrorStep collect_diverged_tails(const MirrorOperation& operation, const MirrorOverview& overview,
                                  DivergedTails& tails) {
    tails.clear();
    std::vector<std::string> compared;
    for (const std::string& name : operation.topics) {
        const MirroredTopic& topic = mirrored_topic(overview, name);
        if (topic.state == MirrorState::restoring) continue;
        if (topic.state != MirrorState::mirroring) co_return wrong_mirror_state(name, topic);
        compared.push_back(name);
        for (std::int32_t index = 0; std::cmp_less(index, topic.partitions.size()); ++index)
            if (const MirrorPartition* partition = topic.find(index);
                partition != nullptr && partition->phase == MirrorPhase::diverged)
                tails[{name, index}] = {partition->common_end, partition->log_end};
    }
    co_return first_partition_reason(overview, compared, [](const MirrorPartition& partition) {
        return partition.needs_operator() ? "" : reason_not_copying(partition);
    });
}

MirrorStep restore_once(const MirrorOperation& operation, const MirrorOverview& overview) {
    DivergedTails tails;
    CLI_CO_TRY(uncompared, co_await collect_diverged_tails(operation, overview, tails));
    if (!uncompared.empty()) co_return uncompared;
    MirrorOperation changed = operation;
    changed.topics.clear();
    if (!tails.empty()) {
        CLI_CO_CHECK(co_await lower_group_offsets(operation.session, tails));
        for (const auto& [name, tail] : tails)
            if (changed.topics.empty() || changed.topics.back() != name.topic) changed.topics.push_back(name.topic);
        co_return co_await change_mirror_states(changed, overview,
                                                [](const MirroredTopic&) { return MirrorState::restoring; });
    }
    for (const std::string& name : operation.topics)
        if (mirrored_topic(overview, name).state == MirrorState::restoring) changed.topics.push_back(name);
    if (changed.topics.empty()) co_return "";
    std::string reason = first_partition_reason(overview, changed.topics, [](const MirrorPartition& partition) {
        const bool is_unconfirmed =
            partition.phase == MirrorPhase::copying && partition.replicated_end < partition.high_watermark;
        return is_unconfirmed ? "its followers have not removed the diverged records yet"
                              : reason_not_copying(partition);
    });
    if (!reason.empty()) co_return reason;
    co_return co_await change_mirror_states(changed, overview,
                                            [](const MirroredTopic&) { return MirrorState::mirroring; });
}

/// Fails for the differences that a restore leaves.
Outcome<> check_restorable(const MirrorOperation& operation, const MirrorComparison& comparison) {
    return check_no_loss(
        operation, comparison.differences,
        {log_differences::diverged, round_problems::older, round_problems::deletions, round_problems::undecided});
}

/// One run of restore_copies().
class MirrorRestore {
 public:
    MirrorRestore(const MirrorOperation& operation, SavedOffsetsHandler on_saved)
        : operation_(operation), on_saved_(std::move(on_saved)) {}

    MirrorStep step(const MirrorOverview& overview) {
        if (!is_checked_) {
            CLI_CO_TRY(before, co_await compare_with_source(operation_, RecordScope::none));
            CLI_CO_CHECK(check_restorable(operation_, before));
            is_checked_ = true;
            CLI_CO_TRY(present, co_await fetch_mirrors(operation_.session));
            co_return co_await step(present);
        }
        CLI_CO_TRY(unrestored, co_await restore_once(operation_, overview));
        if (!unrestored.empty()) co_return unrestored;
        CLI_CO_TRY(comparison, co_await compare_with_source(operation_, RecordScope::doubtful));
        CLI_CO_CHECK(check_restorable(operation_, comparison));
        if (std::string reason = reason_not_reset(comparison.differences); !reason.empty()) co_return reason;
        std::set<std::string> incomplete;
        for (const MirrorDifference& each : comparison.differences) {
            if (!is_of_kind(each, {round_problems::older, round_problems::deletions, round_problems::undecided}))
                continue;
            if (copied_again_.contains(each.subject))
                co_return failed(FailureKind::other, each.to_text() + ". It was copied again just now");
            incomplete.insert(each.subject);
        }
        if (!incomplete.empty()) co_return co_await copy_again(overview, {incomplete.begin(), incomplete.end()});
        for (const MirrorDifference& each : comparison.differences)
            if (is_of_kind(each, {log_differences::diverged, round_problems::uncompared, round_problems::unverified,
                                  round_problems::unwatched}) ||
                (each.kind == log_differences::lag && copied_again_.contains(each.subject)))
                co_return reason_behind(comparison.differences, each);
        co_return "";
    }

 private:
    static std::string reason_not_reset(const std::vector<MirrorDifference>& differences) {
        if (std::ranges::count(differences, round_problems::resetting, &MirrorDifference::kind) == 0) return {};
        for (const std::string_view kind : {round_problems::in_use, round_problems::offsets, round_problems::resetting})
            if (const auto found = std::ranges::find(differences, kind, &MirrorDifference::kind);
                found != differences.end())
                return found->to_text();
        return {};
    }

    static std::string reason_behind(const std::vector<MirrorDifference>& differences,
                                     const MirrorDifference& awaited) {
        const auto lag = std::ranges::find_if(differences, [&awaited](const MirrorDifference& each) {
            return each.kind == log_differences::lag && each.subject == awaited.subject;
        });
        return (lag == differences.end() ? awaited : *lag).to_text();
    }

    /// Replaces the topics by empty ones. Their groups lose their offsets by that. The mirror copies the source's
    /// again, and only this command knows those of the other groups, so it does not stop before it has returned them.
    MirrorStep copy_again(const MirrorOverview& before, std::vector<std::string> topics) {
        CLI_CO_TRY(saved, co_await save_group_offsets(operation_.session, before, topics));
        MirrorOperation renewal = operation_;
        renewal.topics = std::move(topics);
        renewal.deadline = std::max(renewal.deadline, operation_.session.shard().now() + renewal_timeout);
        if (on_saved_ && !saved.empty()) on_saved_(saved);
        CLI_CO_CHECK(co_await repeat_mirror_step(
            renewal, [&](const MirrorOverview& overview) { return renew_once(renewal, before, overview, saved); }));
        CLI_CO_CHECK(rejection_);
        copied_again_.insert(renewal.topics.begin(), renewal.topics.end());
        co_return fmt::format("{} being copied again, such as '{}'",
                              counted(renewal.topics.size(), "topic is", "topics are"), renewal.topics.front());
    }

    MirrorStep renew_once(MirrorOperation& renewal, const MirrorOverview& before, const MirrorOverview& overview,
                          const std::vector<OffsetInTail>& saved) {
        std::vector<MirrorTopicChange> changes;
        for (const std::string& name : renewal.topics)
            if (const MirroredTopic& topic = mirrored_topic(overview, name);
                topic.id == mirrored_topic(before, name).id)
                changes.push_back({name,
                                   MirrorState::mirroring,
                                   {{std::string(metadata::mirror_keys::copy_again), "true"}},
                                   topic.partitions.size() + settings_of_a_topic,
                                   topic.epoch_sum});
        if (!changes.empty()) {
            CLI_CO_TRY(failures, co_await change_mirror_topics(renewal.session, std::move(changes)));
            for (const auto& [name, failure] : failures) {
                if (failure.retriable) co_return std::unexpected(failure);
                std::erase(renewal.topics, name);
                rejection_ = std::unexpected(failure);
            }
            co_return "the topics are being replaced";
        }
        if (saved.empty()) co_return "";
        if (std::string reason = first_partition_reason(overview, renewal.topics, reason_not_copying); !reason.empty())
            co_return reason;
        CLI_CO_TRY(last_round, co_await synchronize_mirror(renewal.session, renewal.mirror));
        for (const RoundProblem& problem : last_round.problems)
            if (problem.kind == round_problems::round ||
                (problem.kind == round_problems::resetting && std::ranges::count(renewal.topics, problem.subject) > 0))
                co_return problem.to_text();
        CLI_CO_CHECK(co_await return_group_offsets(renewal.session, overview, saved));
        // A returned offset may belong to a group that the source's list has omitted. Now that the group exists here,
        // another reset asks the source for it by name.
        for (const std::string& name : renewal.topics)
            changes.push_back({name,
                               MirrorState::mirroring,
                               {{std::string(metadata::mirror_keys::resets_groups), "true"}},
                               0,
                               mirrored_topic(overview, name).epoch_sum});
        CLI_CO_TRY(failures, co_await change_mirror_topics(renewal.session, std::move(changes)));
        if (!failures.empty()) co_return std::unexpected(failures.begin()->second);
        co_return "";
    }

    static constexpr runtime::Duration renewal_timeout = std::chrono::minutes(2);
    /// At most; each is a record of metadata.
    static constexpr std::size_t settings_of_a_topic = 50;

    const MirrorOperation& operation_;
    const SavedOffsetsHandler on_saved_;
    bool is_checked_ = false;
    std::set<std::string> copied_again_;
    Outcome<> rejection_;  ///< of a topic's replacement; reported once the other topics have their offsets back
};

}  // namespace

Task<Outcome<>> attach_topics(MirrorOperation operation) {
    CLI_CO_CHECK(co_await reach_mirror_states(operation, [](const MirroredTopic& topic) {
        return std::optional(is_copy(topic.state) ? topic.state : MirrorState::mirroring);
    }));
    co_return co_await repeat_mirror_step(operation,
                                          [&operation](const MirrorOverview&) { return check_attached(operation); });
}

Task<Outcome<DivergedTails>> find_diverged_tails(MirrorOperation operation) {
    DivergedTails tails;
    CLI_CO_CHECK(co_await repeat_mirror_step(
        operation, [&](const MirrorOverview& overview) { return collect_diverged_tails(operation, overview, tails); }));
    co_return tails;
}

Task<Outcome<>> restore_copies(MirrorOperation operation, SavedOffsetsHandler on_saved) {
    MirrorRestore restore(operation, std::move(on_saved));
    co_return co_await repeat_mirror_step(
        operation, [&restore](const MirrorOverview& overview) { return restore.step(overview); });
}

Task<Outcome<>> rejoin_topics(MirrorOperation operation,
                              std::function<Task<Outcome<>>(const DivergedTails&)> check_tails,
                              SavedOffsetsHandler on_saved) {
    CLI_CO_CHECK(co_await attach_topics(operation));
    CLI_CO_TRY(tails, co_await find_diverged_tails(operation));
    CLI_CO_CHECK(co_await check_tails(tails));
    co_return co_await restore_copies(std::move(operation), std::move(on_saved));
}

}  // namespace moldau::client
