#include <moldau/storage/flush_job.h>

namespace moldau::storage {

Result<FlushOutcome> FlushJob::run(runtime::Disk& disk) const {
    FlushOutcome outcome;
    bool names_changed = sync_directory;
    if (epochs) {
        auto written = runtime::replace_file(disk, epochs->path, epochs->content);
        if (!written && !is_shortage(written.error())) return std::unexpected(std::move(written).error());
        outcome.epochs_written = written.has_value();
        names_changed = true;
        if (!written) outcome.checkpoint_refused = std::move(written).error();
    }
    for (const std::shared_ptr<runtime::File>& file : files) MOLDAU_CHECK(file->sync());
    // After the segments, because the journal's copies of their bytes stop counting now.
    if (marker) {
        MOLDAU_TRY(token, change_marker(disk, *marker));
        outcome.token = token;
        names_changed = true;
    }
    for (const Snapshot& each : roll_snapshots) {
        auto written = runtime::overwrite(disk, each.path, each.producers.encode_snapshot());
        if (!written && !is_shortage(written.error())) return std::unexpected(std::move(written).error());
        if (!written) outcome.roll_snapshots_written = false;
        names_changed = true;
    }
    if (auto left = leave_snapshot(disk); !left) {
        if (!is_shortage(left.error())) return std::unexpected(std::move(left).error());
        outcome.checkpoint_refused = std::move(left).error();
    }
    // The directory comes last: one sync for all names.
    if (auto synced = sync_names(disk, names_changed || !snapshot_to_sync.empty()); !synced) {
        if (synced.error().code != Errc::no_descriptors) return std::unexpected(std::move(synced).error());
        outcome.complete = false;
    }
    return outcome;
}

Result<> FlushJob::leave_snapshot(runtime::Disk& disk) const {
    if (snapshot) MOLDAU_CHECK(runtime::overwrite(disk, snapshot->path, snapshot->producers.encode_snapshot()));
    if (snapshot_to_sync.empty()) return {};
    return runtime::sync_file(disk, snapshot_to_sync);
}

Result<JournalToken> FlushJob::change_marker(runtime::Disk& disk, const MarkerChange& change) const {
    const std::string to = runtime::join_path(directory, journal_marker_name(change.to));
    if (change.from != JournalToken::none) {
        const std::string from = runtime::join_path(directory, journal_marker_name(change.from));
        if (change.to != JournalToken::none && disk.rename(from, to)) return change.to;
        auto removed = disk.remove(from);
        if (!removed && removed.error().code != Errc::not_found) return std::unexpected(std::move(removed).error());
    }
    if (change.to == JournalToken::none) return JournalToken::none;
    auto created = disk.open(to, runtime::OpenMode::create);
    if (!created && !is_shortage(created.error())) return std::unexpected(std::move(created).error());
    return created ? change.to : JournalToken::none;
}

Result<> FlushJob::sync_names(runtime::Disk& disk, bool names_changed) const {
    for (const std::string& path : index_paths) MOLDAU_CHECK(runtime::sync_file(disk, path));
    return names_changed ? disk.sync_directory(directory) : Result<>{};
}

}  // namespace moldau::storage
