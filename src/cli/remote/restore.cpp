// remote restore: shows the plan of backup::plan_restore(), and executes it.

#include <algorithm>

#include <moldau/backup/restore.h>
#include <moldau/base/json.h>
#include <moldau/base/utc.h>

#include "../output/progress.h"
#include "../output/table.h"
#include "store.h"
#include "topics/moments.h"

namespace moldau::cli {
namespace {

using backup::RestoredTopic;
using backup::RestorePlan;

constexpr std::size_t max_shown_restore_lines = 20;

std::string_view action_of(const RestoredTopic& topic) {
    if (topic.step == RestoredTopic::Step::keep) return "exists";
    return topic.has_records() ? "restore" : "create empty";
}

std::string range_text(const tiering::OffsetRange& range) {
    return range.start == range.end ? fmt::format("none; next is {}", range.end)
                                    : fmt::format("{} to {}", range.start, range.end - 1);
}

/// Regular retention leaves deleted records in every partition, so those come last.
std::string omissions_text(const RestorePlan& plan) {
    if (plan.omissions.empty()) return "";
    std::vector<backup::Omission> omissions;
    for (const bool is_deleted : {false, true})
        for (const backup::Omission& each : plan.omissions)
            if (each.is_deleted == is_deleted) omissions.push_back(each);
    Table table({{"TOPIC"}, {"ID"}, {"PARTITION", Align::right}, {"OFFSETS"}, {"REASON"}});
    for (const backup::Omission& each : std::span(omissions).first(std::min(omissions.size(), max_shown_restore_lines)))
        table.add({visible(each.topic), each.id.to_string(), each.partition ? std::to_string(*each.partition) : "-",
                   each.offsets ? range_text(*each.offsets) : "-", visible(each.reason)});
    const std::size_t more = omissions.size() - std::min(omissions.size(), max_shown_restore_lines);
    return fmt::format("\nIn the store, but not part of this restore:\n\n{}{}", table.text(),
                       more == 0 ? "" : fmt::format("and {} more; -o json lists all\n", more));
}

std::string_view fate_text(registry::MergedId::Fate fate) {
    using enum registry::MergedId::Fate;
    return fate == present ? "exists" : fate == added ? "restore" : "collides";
}

/// Collisions come first.
std::string schemas_text(const RestorePlan& plan) {
    Table table({{"SCHEMA", Align::right}, {"ACTION"}, {"SUBJECTS"}});
    std::size_t count = 0;
    for (const auto fate : {registry::MergedId::Fate::taken, registry::MergedId::Fate::added})
        for (const registry::MergedId& each : plan.schemas)
            if (each.fate == fate && ++count <= max_shown_restore_lines)
                table.add({std::to_string(each.id), std::string(fate_text(fate)), visible(joined(each.subjects))});
    if (count == 0) return "";
    return "\n" + table.text() +
           (count > max_shown_restore_lines
                ? fmt::format("and {} more; -o json lists all\n", count - max_shown_restore_lines)
                : "");
}

std::string restore_text(const RestorePlan& plan) {
    Table table(
        {{"TOPIC"}, {"ACTION"}, {"PARTITION", Align::right}, {"OFFSETS"}, {"SIZE", Align::right}, {"NEWEST RECORD"}});
    for (const auto& [name, topic] : plan.topics) {
        if (topic.partitions.empty()) table.add({visible(name), std::string(action_of(topic)), "-", "-", "-", "-"});
        for (const auto& [index, each] : topic.partitions)
            table.add({visible(name), std::string(action_of(topic)), std::to_string(index), range_text(each.offsets),
                       size_text(static_cast<std::int64_t>(each.size_bytes())),
                       each.max_timestamp() == no_timestamp ? "-" : utc(each.max_timestamp())});
    }
    if (plan.name.time == no_timestamp) return table.text() + omissions_text(plan);
    const auto reads_restored = [&plan](const auto& group) {
        return std::ranges::any_of(
            plan.topics, [&group](const auto& topic) { return group.second.offsets.contains(topic.second.source); });
    };
    return fmt::format("Backup {} of cluster {}{}, from {}; groups: {}, ACLs: {}.\n\n{}{}{}", plan.name.text(),
                       visible(plan.backup.cluster_id), plan.is_own_backup ? " (this one)" : "", utc(plan.name.time),
                       std::ranges::count_if(plan.backup.groups, reads_restored),
                       plan.settings.acls ? plan.settings.acls->size() : 0, plan.topics.empty() ? "" : table.text(),
                       schemas_text(plan), omissions_text(plan));
}

std::string restore_json(const RestorePlan& plan, bool is_executed) {
    Json json;
    json.begin_object().field("backup", plan.name.text()).field("backup_time", plan.name.time.value());
    json.field("cluster_id", plan.backup.cluster_id).field("executed", is_executed).key("topics").begin_array();
    for (const auto& [name, topic] : plan.topics) {
        json.begin_object().field("topic", name).field("source", topic.source).field("action", action_of(topic));
        json.key("partitions").begin_array();
        for (const auto& [index, each] : topic.partitions) {
            json.begin_object().field("partition", index).field("start", each.offsets.start.value());
            json.field("end", each.offsets.end.value()).field("size_bytes", each.size_bytes());
            json.field("max_timestamp", each.max_timestamp().value()).end_object();
        }
        json.end_array().end_object();
    }
    json.end_array().key("schemas").begin_array();
    for (const registry::MergedId& each : plan.schemas) {
        json.begin_object().field("id", each.id).field("action", fate_text(each.fate)).key("subjects").begin_array();
        for (const std::string& subject : each.subjects) json.value(subject);
        json.end_array().end_object();
    }
    json.end_array().key("omissions").begin_array();
    for (const backup::Omission& each : plan.omissions) {
        json.begin_object().field("topic", each.topic).field("id", each.id.to_string());
        json.field("partition", each.partition);
        if (each.offsets) json.field("start", each.offsets->start.value()).field("end", each.offsets->end.value());
        json.field("reason", each.reason).end_object();
    }
    json.end_array().key("notes").begin_array();
    for (const std::string& note : plan.notes) json.value(note);
    json.end_array().key("missing_objects").begin_array();
    for (const std::string& key : plan.missing_objects) json.value(key);
    json.end_array().key("problems").begin_array();
    for (const auto* lines : {&plan.losses, &plan.problems})
        for (const std::string& line : *lines) json.value(line);
    return json.end_array().end_object().take() + "\n";
}

void show_lines(const Context& context, std::span<const std::string> lines) {
    for (const std::string& line : lines.first(std::min(lines.size(), max_shown_restore_lines)))
        context.note("moldau: {}", line);
    if (lines.size() > max_shown_restore_lines)
        context.note("moldau: and {} more; -o json lists all", lines.size() - max_shown_restore_lines);
}

/// Writes a line every few seconds, also into a log file.
class RestoreTicker {
 public:
    RestoreTicker(const Context& context, const backup::RestoreProgress& progress)
        : context_(context), progress_(progress) {
        arm();
    }
    RestoreTicker(const RestoreTicker&) = delete;
    RestoreTicker& operator=(const RestoreTicker&) = delete;
    ~RestoreTicker() { context_.world.shard.timers().cancel(timer_); }

 private:
    void arm() {
        runtime::Shard& shard = context_.world.shard;
        timer_ = shard.timers().add(shard.now() + std::chrono::seconds(3), [this] {
            const auto done = static_cast<std::int64_t>(progress_.done_bytes.load());
            const auto total = static_cast<std::int64_t>(progress_.total_bytes.load());
            if (total > 0)
                context_.note("Restored {} of {} ({} %){}", size_text(done), size_text(total), 100 * done / total,
                              done == total ? "; the replicas and groups follow" : "");
            arm();
        });
    }

    const Context& context_;
    const backup::RestoreProgress& progress_;
    runtime::TimerQueue::Id timer_;
};

Outcome<backup::RestoreOptions> restore_options(const Context& context, const RemoteCommand& asked) {
    backup::RestoreOptions options{
        .new_name = asked.new_name,
        .backup = asked.backup,
        .settings = {asked.settings.begin(), asked.settings.end()},
        .gap_rule = asked.begins_after_gaps ? backup::GapRule::begin_after_last : backup::GapRule::stop_before_first,
        .accepts_loss = asked.accepts_loss,
        .takes_all_segments = asked.takes_all_segments};
    MOLDAU_TRY(patterns, stored_topic_patterns(asked));
    options.topics = std::move(patterns);
    if (asked.at) options.at = resolve_and_print(context, *asked.at);
    options.wait = asked.wait.value_or(options.wait);
    return options;
}

CommandTask plan_and_restore(const Context& context, const RemoteCommand& asked, backup::RestoreOptions options) {
    const backup::RestoreContext restoring{context.session, context.world.disk, *asked.store, context.notices()};
    Outcome<RestorePlan> plan = co_await backup::plan_restore(restoring, options);
    if (!plan) co_return context.report(plan.error());
    if (!context.json()) context.print(restore_text(*plan));
    const std::size_t shown_notes = plan->notes.size();
    show_lines(context, plan->notes);
    show_lines(context, plan->losses);
    const bool executes = asked.executes && plan->losses.empty();
    Outcome<> done;
    if (executes) {
        backup::RestoreProgress progress;
        const RestoreTicker ticker(context, progress);
        done = co_await backup::execute_restore(restoring, options, *plan, progress);
    }
    if (plan->has_met_damage && !options.checks_extents) {
        context.note("moldau: {}. The restore now checks all .pack files of the backup and makes a new plan.",
                     done.error().message);
        options.checks_extents = true;
        co_return co_await plan_and_restore(context, asked, std::move(options));
    }
    show_lines(context, std::span(plan->notes).subspan(shown_notes));
    show_lines(context, plan->problems);
    if (!done) {
        // The exit code 2 promises that nothing was done.
        if (done.error().code == FailureKind::invalid) done.error().code = FailureKind::other;
        co_return context.report(done.error());
    }
    if (context.json()) context.print(restore_json(*plan, executes));
    if (!plan->losses.empty()) {
        if (!plan->missing_objects.empty())
            context.note("{}", backup::advice_on_missing_objects(*plan, context.world.shard.clock().wall_time()));
        context.note("{}, because the restore would not bring back all records. The lines above name the choices.",
                     options.checks_extents ? "The topics stay closed to clients" : "Nothing is changed");
    } else if (!executes && !plan->problems.empty()) {
        context.note("Nothing is changed. With --execute, the parts that are named above would not be restored.");
    } else if (!executes) {
        context.note("Nothing is changed. Stop the clients, then add --execute.");
    } else {
        context.note("{}. Later records are not restored, and their offsets are used again.",
                     plan->problems.empty() ? "Done" : "Restored only in part");
    }
    co_return plan->losses.empty() && plan->problems.empty() ? ExitCode::ok : ExitCode::failed;
}

}  // namespace

CommandTask remote_restore(const Context& context, const RemoteCommand& asked) {
    Outcome<backup::RestoreOptions> options = restore_options(context, asked);
    if (!options) co_return context.report(options.error());
    co_return co_await plan_and_restore(context, asked, std::move(*options));
}

}  // namespace moldau::cli
