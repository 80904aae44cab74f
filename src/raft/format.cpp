#include <ctime>

#include <fmt/chrono.h>

#include <moldau/raft/format.h>
#include <moldau/raft/snapshot.h>

namespace moldau::raft {
namespace {

// As Java's Date prints itself; Kafka's writer of properties puts it into the second line.
std::string java_date(Timestamp at) {
    return fmt::format("{:%a %b %d %H:%M:%S UTC %Y}", fmt::gmtime(static_cast<std::time_t>(at.value() / 1000)));
}

Bytes bootstrap_checkpoint(const FormatOptions& options) {
    SnapshotWriter writer(LeaderEpoch(0), SnapshotHeader{}, options.now);
    for (const auto& record : options.bootstrap_records) writer.append(record, options.now);
    writer.finish(options.now);
    return writer.take();
}

Bytes first_snapshot(const FormatOptions& options) {
    const SnapshotHeader header{
        .last_contained_log_timestamp = options.now, .kraft_version = 1, .voters = options.voters};
    SnapshotWriter writer(LeaderEpoch(0), header, options.now);
    writer.finish(options.now);
    return writer.take();
}

}  // namespace

FileToWrite meta_properties(const std::string& cluster_id, NodeId node_id, DirectoryId directory_id, Timestamp now) {
    const std::string text = fmt::format("#\n#{}\nnode.id={}\ndirectory.id={}\nversion=1\ncluster.id={}\n",
                                         java_date(now), node_id, directory_id, cluster_id);
    return {.path = "meta.properties", .content = Bytes(text.begin(), text.end())};
}

std::vector<FileToWrite> format_plan(const FormatOptions& options) {
    std::vector<FileToWrite> files;
    if (!options.voters.empty()) {
        files.push_back({.path = fmt::format("{}-0/{}", metadata_topic_name, snapshot_file_name({})),
                         .content = first_snapshot(options)});
    }
    files.push_back({.path = std::string(bootstrap_file_name), .content = bootstrap_checkpoint(options)});
    files.push_back(meta_properties(options.cluster_id, options.node_id, options.directory_id, options.now));
    return files;
}

}  // namespace moldau::raft
