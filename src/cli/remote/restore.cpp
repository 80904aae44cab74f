// remote restore: rebuilds topics and their surroundings from a backup and the segments in a store (ADR 0020).

#include <moldau/base/json.h>
#include <moldau/base/utc.h>
#include <moldau/config/rule_keys.h>

#include "../output/progress.h"
#include "../output/table.h"
#include "manifests.h"
#include "remote/restore_steps.h"

namespace moldau::cli {
namespace {

using runtime::Task;

constexpr runtime::Duration default_restore_wait = std::chrono::minutes(10);
constexpr std::size_t max_shown_restore_problems = 20;

std::string_view action_of(const RestoredTopic& topic) {
    if (topic.step == RestoredTopic::Step::keep) return "exists";
    return topic.partitions.empty() ? "create empty" : "restore";
}

std::int64_t restored_bytes(const tiering::Restoration& partition) {
    std::uint64_t bytes = 0;
    for (const tiering::Manifest& copy : partition.copies) bytes += copy.log_bytes;
    return static_cast<std::int64_t>(bytes);
}

std::string restore_text(const RestorePlan& plan) {
    Table table(
        {{"TOPIC"}, {"ACTION"}, {"PARTITION", Align::right}, {"OFFSETS"}, {"SIZE", Align::right}, {"NEWEST RECORD"}});
    for (const auto& [name, topic] : plan.topics) {
        if (topic.partitions.empty()) table.add({name, std::string(action_of(topic)), "-", "-", "-", "-"});
        for (const auto& [index, each] : topic.partitions)
            table.add({name, std::string(action_of(topic)), std::to_string(index),
                       fmt::format("{} to {}", each.offsets.start, each.offsets.end - 1),
                       size_text(restored_bytes(each)),
                       each.max_timestamp == no_timestamp ? "-" : utc(each.max_timestamp)});
    }
    return fmt::format("Backup {} of cluster {}, from {}; groups: {}, ACLs: {}.\n\n{}", backup_text(plan.name),
                       visible(plan.backup.cluster_id), utc(plan.name.time), plan.backup.groups.size(),
                       plan.settings.acls ? plan.settings.acls->size() : 0, table.text());
}

std::string restore_json(const RestorePlan& plan, bool is_executed) {
    Json json;
    json.begin_object().field("backup", backup_text(plan.name)).field("backup_time", plan.name.time.value());
    json.field("cluster_id", plan.backup.cluster_id).field("executed", is_executed).key("topics").begin_array();
    for (const auto& [name, topic] : plan.topics) {
        json.begin_object().field("topic", name).field("action", action_of(topic)).key("partitions").begin_array();
        for (const auto& [index, each] : topic.partitions) {
            json.begin_object().field("partition", index).field("start", each.offsets.start.value());
            json.field("end", each.offsets.end.value()).field("size_bytes", restored_bytes(each));
            json.field("max_timestamp", each.max_timestamp.value()).end_object();
        }
        json.end_array().end_object();
    }
    json.end_array().key("problems").begin_array();
    for (const std::string& problem : plan.problems) json.value(problem);
    return json.end_array().end_object().take() + "\n";
}

Task<Outcome<>> execute_restore(const Context& context, const RemoteCommand& asked, RestorePlan& plan) {
    // Rules come after the topics, some of which may be older than the rules.
    ClusterState settings = plan.settings;
    ClusterState rules;
    if (settings.config) {
        const auto is_rule = [](const auto& each) { return metadata::is_rule_key(each.first); };
        std::erase_if(rules.config.emplace(*settings.config), std::not_fn(is_rule));
        std::erase_if(*settings.config, is_rule);
    }
    CLI_CO_CHECK(co_await restore_settings(context, std::move(settings), plan));
    CLI_CO_CHECK(co_await create_restored_topics(context, plan));
    CLI_CO_CHECK(co_await restore_settings(context, std::move(rules), plan));
    CLI_CO_CHECK(co_await restore_schemas(context, plan));
    CLI_CO_CHECK(co_await copy_restored_segments(context, *asked.store, plan));
    const auto deadline = runtime::after(context.world.shard.now(), asked.wait.value_or(default_restore_wait));
    CLI_CO_CHECK(co_await await_adoption(context, plan, deadline));
    CLI_CO_CHECK(co_await restore_groups(context, plan));
    co_return co_await promote_restored_topics(context, plan, deadline);
}

}  // namespace

CommandTask remote_restore(const Context& context, const RemoteCommand& asked) {
    Outcome<RestorePlan> plan = co_await plan_restore(context, asked);
    if (!plan) co_return context.report(plan.error());
    if (!context.json()) context.print(restore_text(*plan));
    for (const std::string& note : plan->notes) context.note("moldau: {}", note);
    Outcome<> done = asked.executes ? co_await execute_restore(context, asked, *plan) : Outcome<>();
    const std::vector<std::string>& problems = plan->problems;
    for (const std::string& problem : std::span(problems).first(std::min(problems.size(), max_shown_restore_problems)))
        context.note("moldau: {}", problem);
    if (problems.size() > max_shown_restore_problems)
        context.note("moldau: and {} more; -o json lists all", problems.size() - max_shown_restore_problems);
    if (!done) {
        // The exit code 2 promises that nothing was done.
        if (done.error().code == FailureKind::invalid) done.error().code = FailureKind::other;
        co_return context.report(done.error());
    }
    if (context.json()) context.print(restore_json(*plan, asked.executes));
    context.note("{}", asked.executes ? "Done. Later records were not uploaded, and their offsets are used again."
                                      : "Nothing is changed. Stop the clients, then add --execute.");
    co_return problems.empty() ? ExitCode::ok : ExitCode::failed;
}

}  // namespace moldau::cli
