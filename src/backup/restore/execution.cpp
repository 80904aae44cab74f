// The order of a restore's steps, and the checks between them.

#include <algorithm>

#include <moldau/base/plural.h>
#include <moldau/client/admin/remote_logs.h>
#include <moldau/client/retry.h>
#include <moldau/config/rule_keys.h>
#include <moldau/metadata/mirrors.h>

#include "restore/steps.h"

namespace moldau::backup {

using client::Outcome;
using client::Session;
using metadata::MirrorState;
using runtime::Task;
using Waiting = Outcome<std::optional<client::WaitReason>>;

namespace {

enum class Stage : std::uint8_t { segments, all_records };

/// Returns why the replicas are not as the plan has them after that stage.
Task<Waiting> compare_logs(Session& session, const RestorePlan& plan, Stage stage) {
    MOLDAU_CO_TRY(overview, co_await client::fetch_mirrors(session));
    for (const auto& [name, topic] : plan.topics) {
        if (!topic.adopts()) continue;
        const auto present = overview.topics.find(name);
        for (const auto& [index, wanted] : topic.partitions) {
            const client::MirrorPartition* log =
                present == overview.topics.end() ? nullptr : present->second.find(index);
            if (log == nullptr) co_return fmt::format("{}-{} has no leader", name, index);
            if (log->log_start > wanted.offsets.start)
                co_return client::failed(
                    client::FailureKind::other,
                    fmt::format("{}-{} begins at offset {} instead of {}, because an earlier run used another backup. "
                                "Repeat that run, or restore with --as under another name",
                                name, index, log->log_start, wanted.offsets.start));
            if (stage == Stage::segments && wanted.segments.empty()) continue;
            const Offset end = stage == Stage::segments ? wanted.segments_end() : wanted.offsets.end;
            if (std::min(log->high_watermark, log->replicated_end) >= end) continue;
            const client::RemoteOverview remote = co_await client::fetch_remote_logs(session, std::vector{name});
            const client::RemoteReplica* leader = remote.leader_of({name, index});
            co_return fmt::format("{}-{}: {}", name, index,
                                  leader != nullptr && !leader->problem.empty()
                                      ? leader->problem
                                      : "its replicas have not all taken the records");
        }
    }
    co_return std::nullopt;
}

/// The promotion opens the topics to clients, and aborts the transactions that were open at their ends.
Task<Waiting> try_to_promote(Session& session, const RestorePlan& plan) {
    MOLDAU_CO_TRY(overview, co_await client::fetch_mirrors(session));
    const client::MirrorChanges promotion{
        {std::string(metadata::mirror_keys::state), std::string(name_of(MirrorState::promoted))}};
    std::vector<client::MirrorTopicChange> changes;
    for (const auto& [name, topic] : plan.topics) {
        if (topic.step == RestoredTopic::Step::keep || (topic.is_new() && !topic.adopts())) continue;
        const auto present = overview.topics.find(name);
        if (present == overview.topics.end()) co_return fmt::format("topic '{}' is not known", name);
        if (present->second.state == MirrorState::adopting)
            changes.push_back({name, MirrorState::adopting, promotion, present->second.partitions.size()});
    }
    const std::size_t count = changes.size();
    MOLDAU_CO_TRY(failures, co_await client::change_mirror_topics(session, std::move(changes)));
    if (!failures.empty()) co_return std::unexpected(failures.begin()->second);
    if (count == 0) co_return std::nullopt;
    co_return fmt::format("{} being opened to clients", counted(count, "topic is", "topics are"));
}

Task<Outcome<>> run_steps(const RestoreContext& context, const RestoreOptions& options, RestorePlan& plan,
                          RestoreProgress& progress) {
    Session& session = context.session;
    const auto wait_for = [&](std::function<Task<Waiting>()> step) {
        return client::retry_until(session, runtime::after(session.shard().now(), options.wait), std::move(step));
    };
    // Rules come after the topics, some of which may be older than the rules.
    declared::ClusterState settings = plan.settings;
    declared::ClusterState rules;
    if (settings.config) {
        const auto is_rule = [](const auto& each) { return metadata::is_rule_key(each.first); };
        std::erase_if(rules.config.emplace(*settings.config), std::not_fn(is_rule));
        std::erase_if(*settings.config, is_rule);
    }
    MOLDAU_CO_CHECK(co_await restore_settings(context, std::move(settings), plan));
    MOLDAU_CO_CHECK(co_await create_restored_topics(context, options, plan));
    MOLDAU_CO_CHECK(co_await restore_settings(context, std::move(rules), plan));
    MOLDAU_CO_CHECK(co_await restore_schemas(context, options, plan));
    for (const auto& [name, topic] : plan.topics)
        for (const auto& [index, partition] : topic.partitions)
            progress.total_bytes += topic.adopts() ? partition.size_bytes() : 0;
    MOLDAU_CO_CHECK(co_await copy_restored_segments(context, plan, progress));
    MOLDAU_CO_CHECK(co_await wait_for([&] { return compare_logs(session, plan, Stage::segments); }));
    MOLDAU_CO_CHECK(co_await append_extents(context, options, plan, progress));
    MOLDAU_CO_CHECK(co_await wait_for([&] { return compare_logs(session, plan, Stage::all_records); }));
    MOLDAU_CO_CHECK(co_await restore_groups(context, options, plan));
    MOLDAU_CO_CHECK(co_await check_schemas(context, options, plan));
    co_return co_await wait_for([&] { return try_to_promote(session, plan); });
}

}  // namespace

Task<Outcome<>> execute_restore(const RestoreContext& context, const RestoreOptions& options, RestorePlan& plan,
                                RestoreProgress& progress) {
    MOLDAU_ASSERT(plan.losses.empty());
    Outcome<> done = co_await run_steps(context, options, plan, progress);
    if (!done && done.error().code == client::FailureKind::timed_out)
        done.error().message =
            fmt::format("the restore did not finish in time: {}. The command can be repeated", done.error().message);
    co_return done;
}

}  // namespace moldau::backup
