#include <algorithm>

#include <fmt/ranges.h>

#include <moldau/base/utc.h>
#include <moldau/storage/log_names.h>
#include <moldau/storage/saved_tail.h>

#include "output/table.h"
#include "report.h"
#include "storage/node_properties.h"
#include "storage/storage.h"

namespace moldau::cli {

namespace {

using storage::SavedTail;

struct StoredTail : SavedTail {
    std::string directory;
};

Result<std::vector<StoredTail>> select_tails(runtime::Disk& disk, const std::vector<std::string>& directories,
                                             const std::vector<std::string>& ids) {
    std::vector<StoredTail> tails;
    for (const std::string& directory : directories) {
        MOLDAU_TRY(saved, storage::list_saved_tails(disk, directory));
        for (SavedTail& tail : saved) tails.push_back({std::move(tail), directory});
    }
    for (const std::string& id : ids)
        if (std::ranges::find(tails, id, &SavedTail::id) == tails.end())
            return fail(Errc::not_found, fmt::format("{} has no tail '{}'; see 'moldau storage tails list'",
                                                     fmt::join(directories, ", "), id));
    if (!ids.empty())
        std::erase_if(tails, [&ids](const SavedTail& tail) { return std::ranges::find(ids, tail.id) == ids.end(); });
    return tails;
}

std::string table_of_tails(const std::vector<StoredTail>& tails) {
    Table table({{"ID"},
                 {"PARTITION"},
                 {"FIRST", Align::right},
                 {"LAST", Align::right},
                 {"HIGH-WATERMARK", Align::right},
                 {"BYTES", Align::right},
                 {"SAVED"}});
    for (const SavedTail& tail : tails)
        table.add({tail.id, storage::partition_directory_name(tail.partition), fmt::format("{}", tail.first),
                   fmt::format("{}", tail.end - 1), fmt::format("{}", tail.high_watermark),
                   fmt::format("{}", tail.size_bytes), utc(tail.saved_at)});
    return table.text();
}

/// Returns the path of the copy. It has the name of a segment, because Apache Kafka's tools read no other.
Result<std::string> export_tail(runtime::Disk& disk, const std::string& directory, const SavedTail& tail,
                                const std::string& target) {
    const std::string parent = runtime::join_path(target, tail.id);
    MOLDAU_CHECK(disk.create_directories(parent));
    std::string path =
        runtime::join_path(parent, storage::offset_file_name(std::max(tail.first, Offset(0)), storage::suffix::log));
    MOLDAU_CHECK(storage::export_saved_tail(disk, directory, tail, path));
    MOLDAU_CHECK(disk.sync_directory(target));
    return path;
}

Result<> act_on_tails(Environment& environment, const std::vector<std::string>& directories,
                      const StorageTails& asked) {
    const auto print = [&environment](const std::string& text) {
        (void)environment.terminal().write_output(bytes_of(text));  // run() reports a failure
    };
    MOLDAU_TRY(tails, select_tails(environment.disk(), directories, asked.ids));
    if (tails.empty() || asked.action == StorageTails::Action::list) {
        print(tails.empty() ? "No saved tails.\n" : table_of_tails(tails));
        return {};
    }
    for (const StoredTail& tail : tails) {
        const std::string& directory = tail.directory;
        const std::string partition = storage::partition_directory_name(tail.partition);
        if (asked.action == StorageTails::Action::discard) {
            MOLDAU_CHECK(storage::discard_saved_tail(environment.disk(), directory, tail));
            print(fmt::format("Discarded tail {} of {}.\n", tail.id, partition));
        } else {
            MOLDAU_TRY(path, export_tail(environment.disk(), directory, tail, asked.target));
            print(fmt::format("Exported tail {} of {} to {}\n", tail.id, partition, path));
        }
    }
    return {};
}

}  // namespace

ExitCode run_command(Environment& environment, const StorageTails& asked) {
    const Outcome<NodeProperties> node = load_node_properties(environment, asked.config);
    if (!node) return report_failure(environment, node.error());
    const Result<> done = act_on_tails(environment, node->log_dirs, asked);
    return done ? ExitCode::ok : report_failure(environment, failure_of(done.error()));
}

}  // namespace moldau::cli
