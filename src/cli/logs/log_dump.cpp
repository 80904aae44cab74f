#include "logs/log_dump.h"

#include <moldau/client/failure.h>
#include <moldau/raft/snapshot.h>
#include <moldau/storage/log_names.h>

#include "logs/dump.h"

namespace moldau::cli {

namespace {

Result<> dump_file(runtime::Disk& disk, const std::string& path, const LogDump& asked, DumpWriter& writer) {
    namespace suffix = storage::suffix;
    if (path.ends_with(suffix::log) || path.ends_with(raft::snapshot_suffix))
        return dump_batches(disk, path, asked, writer);
    if (path.ends_with(suffix::time_index)) return dump_time_index(disk, path, asked, writer);
    if (path.ends_with(suffix::txn_index)) return dump_aborted_transactions(disk, path, writer);
    if (path.ends_with(suffix::index)) return dump_offset_index(disk, path, asked, writer);
    if (path.ends_with(suffix::snapshot)) return dump_producer_snapshot(disk, path, writer);
    return fail(Errc::invalid, fmt::format("{} is not a file of a log: its name must end in {}, {}, {}, {}, {} or {}",
                                           path, suffix::log, suffix::index, suffix::time_index, suffix::txn_index,
                                           suffix::snapshot, raft::snapshot_suffix));
}

/// The segments of a partition for its directory, else the file itself.
Result<std::vector<std::string>> files_of(runtime::Disk& disk, const std::string& path) {
    MOLDAU_TRY(exists, disk.exists(path));
    if (!exists) return fail(Errc::not_found, fmt::format("there is no file or directory {}", path));
    const auto entries = disk.list(path);
    if (!entries) return std::vector<std::string>{path};
    std::vector<std::string> files;
    for (const runtime::DirectoryEntry& entry : *entries)
        if (storage::offset_in_name(entry.name, storage::suffix::log))
            files.push_back(runtime::join_path(path, entry.name));
    return files.empty() ? std::vector<std::string>{path} : files;
}

}  // namespace

ExitCode run_command(Environment& environment, const LogDump& asked) {
    runtime::Disk& disk = environment.disk();
    DumpWriter writer(environment.terminal(), asked.output);
    ExitCode code = ExitCode::ok;
    for (const std::string& named : asked.files) {
        const auto files = files_of(disk, named);
        if (!files) {
            writer.problem(files.error().message);
            code = first_failure(code, exit_code_of(failure_of(files.error()).code));
            continue;
        }
        for (const std::string& path : *files) {
            writer.begin_file(path);
            const Result<> dumped = dump_file(disk, path, asked, writer);
            writer.end_file();
            if (dumped) continue;
            writer.problem(dumped.error().message);
            code = first_failure(code, exit_code_of(failure_of(dumped.error()).code));
        }
    }
    writer.finish();
    return first_failure(code, writer.has_problems() ? ExitCode::failed : ExitCode::ok);
}

}  // namespace moldau::cli
