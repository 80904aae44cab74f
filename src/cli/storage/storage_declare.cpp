#include <fmt/ranges.h>

#include <moldau/storage/meta_properties.h>
#include <moldau/storage/volume_markers.h>

#include "output/table.h"
#include "report.h"
#include "storage/node_properties.h"
#include "storage/storage.h"

namespace moldau::cli {

namespace {

Result<> create_marker(runtime::Disk& disk, const std::string& directory, std::string_view marker) {
    MOLDAU_TRY(meta, storage::read_meta_properties(disk, directory));
    if (!meta) return fail(Errc::not_found, fmt::format("{} is not formatted; restore or format it first", directory));
    return runtime::write_atomically(disk, runtime::join_path(directory, marker), {});
}

}  // namespace

ExitCode run_command(Environment& environment, const StorageDeclare& asked) {
    const Outcome<NodeProperties> node = load_node_properties(environment, asked.config);
    if (!node) return report_failure(environment, node.error());
    const bool is_restored = asked.statement == StorageDeclare::Statement::restored;
    const std::vector<std::string> directories = is_restored ? node->log_dirs : std::vector{node->metadata_dir};
    for (const std::string& directory : directories) {
        const Result<> created = create_marker(environment.disk(), directory,
                                               is_restored ? storage::restored_marker : storage::skip_recovery_marker);
        if (!created) return report_failure(environment, failure_of(created.error()));
    }
    const std::string text =
        is_restored ? fmt::format(
                          "Declared {} an old copy. At its next start, node {} catches up with the others "
                          "before it votes or leads.\n",
                          fmt::join(directories, ", "), node->node_id)
                    : fmt::format("From its next start on, node {} votes without waiting for the other controllers.\n",
                                  node->node_id);
    (void)environment.terminal().write_output(bytes_of(text));  // run() reports a failure
    return ExitCode::ok;
}

}  // namespace moldau::cli
