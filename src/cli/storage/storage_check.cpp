#include <cstdio>

#include <fmt/format.h>

#include <moldau/base/log.h>

#include "report.h"
#include "storage/readiness.h"
#include "storage/storage.h"

namespace moldau::cli {

namespace {

std::string report_of(const Readiness& readiness, const std::string& config) {
    std::string text;
    for (const std::string& line : readiness.found) text += line + "\n";
    if (!readiness.cut.empty())
        text +=
            "\nSegments are missing or damaged. If you have copies, put them back. Otherwise a start cuts these "
            "replicas, and saves their intact later records for 'moldau cluster tails':\n";
    for (const std::string& line : readiness.cut) text += line + "\n";
    if (readiness.steps.empty() && !readiness.cut.empty()) return text;
    if (readiness.steps.empty())
        return text + fmt::format("\nThis version can start on this data: moldau broker --config {}\n", config);
    text += readiness.has_only_offline_partitions
                ? "\nThis version would start without these partitions. Damaged ones would be copied from replicas "
                  "that are in sync. Without such a replica, run 'moldau storage repair':\n"
                : "\nThis version cannot start on this data yet. Do this first:\n";
    for (std::size_t i = 0; i < readiness.steps.size(); ++i) {
        text += fmt::format("{}. {}\n", i + 1, readiness.steps[i].reason);
        for (const std::string& command : readiness.steps[i].commands) text += fmt::format("     {}\n", command);
    }
    return text;
}

}  // namespace

ExitCode run_command(Environment& environment, const StorageCheck& asked) {
    const Outcome<NodeProperties> node = load_node_properties(environment, asked.config);
    if (!node) return report_failure(environment, node.error());
    // Recovery logs its changes, which this command does not make.
    log::set_sink(
        [](log::Level, std::string_view line) { fmt::print(stderr, "moldau: a start would log: {}\n", line); },
        log::Level::warn);
    const Readiness readiness = check_readiness(environment.disk(), *node, asked.config);
    (void)environment.terminal().write_output(
        bytes_of(report_of(readiness, asked.config)));  // run() tells of a failure
    return readiness.steps.empty() && readiness.cut.empty() ? ExitCode::ok : ExitCode::failed;
}

}  // namespace moldau::cli
