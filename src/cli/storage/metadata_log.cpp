#include "storage/metadata_log.h"

#include <algorithm>
#include <ranges>
#include <vector>

#include <fmt/format.h>

#include <moldau/metadata/image_builder.h>
#include <moldau/raft/format.h>
#include <moldau/raft/snapshot.h>
#include <moldau/storage/log_names.h>

#include "logs/batch_file.h"

namespace moldau::cli {

namespace {

/// Replays what a metadata log holds, in order.
class Reader {
 public:
    Reader(runtime::Disk& disk, std::string directory) : disk_(disk), directory_(std::move(directory)) {}

    Result<> read() {
        MOLDAU_TRY(entries, disk_.list(directory_));
        MOLDAU_CHECK(read_newest_snapshot(entries));
        std::vector<Offset> segments;
        for (const runtime::DirectoryEntry& entry : entries)
            if (const auto base = storage::offset_in_name(entry.name, storage::suffix::log)) segments.push_back(*base);
        std::ranges::sort(segments);
        has_log_ = !segments.empty();
        for (std::size_t i = 0; i < segments.size(); ++i) {
            const bool is_covered = i + 1 < segments.size() && segments[i + 1] <= end_;
            if (!is_covered) MOLDAU_CHECK(read_segment(segments[i], i + 1 == segments.size()));
        }
        return {};
    }

    bool has_log() const { return has_log_; }
    Offset snapshot_end() const { return snapshot_end_; }
    Offset end() const { return end_; }
    const metadata::Image& image() const { return builder_.stable_image(); }
    const raft::VoterSet& voters() const { return control_.voters(); }

 private:
    Result<> read_newest_snapshot(const std::vector<runtime::DirectoryEntry>& entries) {
        std::vector<raft::SnapshotId> ids;
        for (const runtime::DirectoryEntry& entry : entries)
            if (const auto id = raft::parse_snapshot_file_name(entry.name)) ids.push_back(*id);
        std::ranges::sort(ids);
        for (const raft::SnapshotId& id : ids | std::views::reverse) {
            const std::string path = runtime::join_path(directory_, raft::snapshot_file_name(id));
            MOLDAU_TRY(content, runtime::read_whole(disk_, path));
            metadata::ImageBuilder builder;
            const auto replay = [&builder](const protocol::BatchView& batch) { return replay_batch(batch, builder); };
            const auto header = raft::walk_snapshot(content, replay);
            if (!header) continue;  // a start passes it over, too
            builder_ = std::move(builder);
            if (header->kraft_version > 0) control_.set_base(header->kraft_version, header->voters);
            snapshot_end_ = end_ = id.end_offset;
            return {};
        }
        return {};
    }

    /// The last segment may end in damage, where a broker writes at this moment or did so before a crash.
    Result<> read_segment(Offset base, bool is_last) {
        const std::string path = runtime::join_path(directory_, storage::offset_file_name(base, storage::suffix::log));
        MOLDAU_TRY(file, BatchFile::open(disk_, path, UINT64_MAX));
        std::uint64_t position = 0;
        for (;; position += file.bytes().size()) {
            MOLDAU_TRY(has_batch, file.next());
            if (!has_batch && file.trailing_bytes() == 0) return {};
            if (!has_batch || file.is_old() || !protocol::BatchView(file.bytes()).crc_ok()) break;
            MOLDAU_CHECK(take(protocol::BatchView(file.bytes()), path));
        }
        if (is_last) return {};
        return fail(Errc::corrupt, fmt::format("{} is damaged at position {}", path, position));
    }

    Result<> take(const protocol::BatchView& batch, const std::string& path) {
        if (batch.base_offset() < end_) return {};
        end_ = batch.next_offset();
        Result<> replayed = batch.is_control() ? control_.add(batch) : replay_batch(batch, builder_);
        if (!replayed) return std::unexpected(std::move(replayed).error().within(path));
        return {};
    }

    runtime::Disk& disk_;
    std::string directory_;
    raft::ControlHistory control_;
    metadata::ImageBuilder builder_;
    Offset snapshot_end_{0};
    Offset end_{0};
    bool has_log_ = false;
};

/// Returns an empty image if there is no such file.
Result<metadata::Image> read_bootstrap_file(runtime::Disk& disk, const std::string& path) {
    const auto content = runtime::read_whole(disk, path);
    if (!content && content.error().code == Errc::not_found) return metadata::Image();
    if (!content) return std::unexpected(content.error());
    metadata::ImageBuilder builder;
    const auto replay = [&builder](const protocol::BatchView& batch) { return replay_batch(batch, builder); };
    if (auto walked = raft::walk_snapshot(*content, replay); !walked)
        return std::unexpected(std::move(walked).error().within(path));
    return builder.stable_image();
}

/// Returns the records that formatting left. Apache Kafka 4.4 writes them to the first snapshot, earlier versions to
/// bootstrap.checkpoint.
Result<metadata::Image> read_bootstrap(runtime::Disk& disk, const std::string& directory, const std::string& log) {
    const std::string snapshot = runtime::join_path(log, raft::snapshot_file_name(raft::bootstrap_snapshot_id));
    MOLDAU_TRY(from_snapshot, read_bootstrap_file(disk, snapshot));
    if (from_snapshot.metadata_version() != 0) return from_snapshot;
    return read_bootstrap_file(disk, runtime::join_path(directory, raft::bootstrap_file_name));
}

}  // namespace

Result<StoredMetadata> read_stored_metadata(runtime::Disk& disk, const std::string& directory) {
    const std::string log = runtime::join_path(directory, fmt::format("{}-0", raft::metadata_topic_name));
    const Result<metadata::Image> bootstrap = read_bootstrap(disk, directory, log);
    StoredMetadata stored;
    if (bootstrap) stored.formatted_with = bootstrap->metadata_version();
    MOLDAU_TRY(has_directory, disk.exists(log));
    Reader reader(disk, log);
    if (has_directory) MOLDAU_CHECK(reader.read());
    stored.has_run = reader.has_log();
    // A start reads the bootstrap records only while the log has none.
    const bool needs_bootstrap = !stored.has_run || reader.image().metadata_version() == 0;
    if (needs_bootstrap && !bootstrap) return std::unexpected(bootstrap.error());
    stored.image = needs_bootstrap ? *bootstrap : reader.image();
    stored.voters = reader.voters();
    stored.snapshot_end = reader.snapshot_end();
    stored.intact_end = reader.end();
    return stored;
}

}  // namespace moldau::cli
