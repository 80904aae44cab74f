// remote verify: shows the result of backup::verify_backup().

#include <moldau/base/json.h>
#include <moldau/base/plural.h>
#include <moldau/base/utc.h>
#include <moldau/cli/security_host.h>

#include "../output/progress.h"
#include "store.h"

namespace moldau::cli {
namespace {

/// A lost moldau.remote.backup.records leaves backups that are complete, but hold no records.
std::string describe_topics_without_records(const backup::Backup& backup) {
    std::vector<std::string> names;
    for (const auto& [name, topic] : backup.topics)
        if (!topic.holds_records && topic.partitions.empty() && !declared::is_cluster_topic(name))
            names.push_back(name);
    if (names.empty()) return "";
    return fmt::format(
        "It has no records of {}, such as '{}': moldau.remote.backup.records is not true for such topics.\n",
        counted(names.size(), "topic"), visible(names.front()));
}

}  // namespace

ExitCode remote_verify(Environment& environment, const RemoteCommand& asked, OutputFormat output) {
    Terminal& terminal = environment.terminal();
    const Timestamp now = make_security_host().wall_time();
    const auto patterns = stored_topic_patterns(asked);
    const Outcome<backup::Verification> result =
        patterns ? backup::verify_backup(*asked.store, {.topics = *patterns, .backup = asked.backup}, now)
                 : std::unexpected(patterns.error());
    if (!result) {
        report_remote_problem(terminal, result.error().message);
        return exit_code_of(result.error().code);
    }
    const backup::RestorePlan& plan = result->plan;
    Json json;
    json.begin_object().field("backup", plan.name.text()).field("cluster_id", plan.backup.cluster_id);
    json.field("topics", plan.topics.size())
        .field("checked_bytes", result->checked_bytes)
        .key("missing_objects")
        .begin_array();
    for (const std::string& key : plan.missing_objects) json.value(key);
    json.end_array().key("problems").begin_array();
    for (const std::string& finding : result->findings) json.value(finding);
    if (!result->staleness.empty()) json.value(result->staleness);
    const bool is_good = result->findings.empty() && result->staleness.empty();
    const std::string text = fmt::format(
        "Backup {} of cluster {}, from {}: {} with {} of records.\n{}{}", plan.name.text(),
        visible(plan.backup.cluster_id), utc(plan.name.time), counted(plan.topics.size(), "topic"),
        size_text(static_cast<std::int64_t>(result->checked_bytes)), describe_topics_without_records(plan.backup),
        is_good ? "It is complete, and its objects are intact.\n" : "");
    static_cast<void>(terminal.write_output(
        bytes_of(output == OutputFormat::json ? json.end_array().end_object().take() + "\n" : text)));
    for (const std::string& finding : result->findings) report_remote_problem(terminal, finding);
    if (!plan.missing_objects.empty()) terminal.write_error(backup::advice_on_missing_objects(plan, now) + "\n");
    if (!result->findings.empty())
        report_remote_problem(
            terminal,
            "the backup cannot restore all that it should. If it only lacks the newest records, repeat the command "
            "after the next backup. If a .pack is damaged and the cluster still runs, move it out of the store, and "
            "its records are backed up again. Restore other damaged objects from their earlier versions in the bucket");
    if (!result->staleness.empty()) report_remote_problem(terminal, result->staleness);
    return is_good ? ExitCode::ok : ExitCode::failed;
}

}  // namespace moldau::cli
