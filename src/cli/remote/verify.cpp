// remote verify: shows the result of backup::verify_backup().

#include <moldau/base/json.h>
#include <moldau/base/utc.h>
#include <moldau/cli/security_host.h>

#include "../output/progress.h"
#include "store.h"

namespace moldau::cli {

ExitCode remote_verify(Environment& environment, const RemoteCommand& asked, OutputFormat output) {
    Terminal& terminal = environment.terminal();
    const auto patterns = stored_topic_patterns(asked);
    const Outcome<backup::Verification> result =
        patterns ? backup::verify_backup(*asked.store, {.topics = *patterns, .backup = asked.backup},
                                         make_security_host().wall_time())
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
        .key("problems")
        .begin_array();
    for (const std::string& finding : result->findings) json.value(finding);
    const std::string text =
        fmt::format("Backup {} of cluster {}, from {}: {} topics with {} of records.\n{}", plan.name.text(),
                    visible(plan.backup.cluster_id), utc(plan.name.time), plan.topics.size(),
                    size_text(static_cast<std::int64_t>(result->checked_bytes)),
                    result->findings.empty() ? "It is complete, and its objects are intact.\n" : "");
    static_cast<void>(terminal.write_output(
        bytes_of(output == OutputFormat::json ? json.end_array().end_object().take() + "\n" : text)));
    if (result->findings.empty()) return ExitCode::ok;
    for (const std::string& finding : result->findings) report_remote_problem(terminal, finding);
    return report_remote_problem(
        terminal,
        "if the backup only lacks the newest records, repeat the command after the next one. Put objects that are "
        "named as missing or damaged back from the bucket's versions. If the cluster still "
        "runs, move a damaged .pack out of the store instead, and it is written again");
}

}  // namespace moldau::cli
