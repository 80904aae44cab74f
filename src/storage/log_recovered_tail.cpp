// How recovery keeps the intact batches after the place where it cuts a log. Checkpoints lag by seconds, so these
// batches may have been acknowledged.

#include <algorithm>
#include <string>
#include <vector>

#include <fmt/format.h>

#include <moldau/base/log.h>
#include <moldau/storage/log_names.h>
#include <moldau/storage/tail_files.h>

#include "batch_scanner.h"
#include "log_loader.h"

namespace moldau::storage {
namespace {

/// Consecutive intact batches of one segment.
struct IntactRun {
    std::string path;
    std::uint64_t position = 0;
    std::uint64_t size_bytes = 0;
    Offset first{INT64_MAX};
    Offset end{0};
};

// The offsets and epochs before the cut are no measure, because a wrong one among them may have caused the cut.
Result<> add_intact_runs(runtime::Disk& disk, const std::string& path, Offset base, std::uint64_t position,
                         std::vector<IntactRun>& runs) {
    MOLDAU_TRY(file, disk.open(path, runtime::OpenMode::read));
    MOLDAU_TRY(size_bytes, file->size());
    const auto fits = [base](const protocol::BatchView& batch) { return order_damage(batch, base, base).empty(); };
    Bytes buffer;
    while (position < size_bytes) {
        IntactRun run{.path = path, .position = position};
        BatchScanner scanner(*file, position, size_bytes, BatchScanner::Depth::checksums, buffer);
        while (scanner.next() && scanner.crc_ok() && fits(scanner.batch())) {
            run.size_bytes += scanner.size_bytes();
            run.first = std::min(run.first, scanner.batch().base_offset());
            run.end = std::max(run.end, scanner.batch().next_offset());
        }
        if (!scanner.status() && scanner.status().error().code != Errc::corrupt) return scanner.status();
        MOLDAU_TRY(next, find_intact_batch(*file, position + run.size_bytes + 1, size_bytes, fits));
        position = next;
        if (run.size_bytes > 0) runs.push_back(std::move(run));
    }
    return {};
}

Result<std::string> write_intact_runs(runtime::Disk& disk, TailWriter& writer, const std::vector<IntactRun>& runs) {
    for (const IntactRun& run : runs) {
        MOLDAU_TRY(file, disk.open(run.path, runtime::OpenMode::read));
        MOLDAU_CHECK(writer.append(*file, run.position, run.size_bytes));
    }
    return writer.finish();
}

/// Returns the tail's id. The logs of a directory open at the same time, so each writes in its own `directory` first.
Result<std::string> save_intact_runs(runtime::Disk& disk, const std::string& directory, const SavedTail& tail,
                                     const std::vector<IntactRun>& runs) {
    TailWriter writer(disk, directory, tail);
    Result<std::string> id = write_intact_runs(disk, writer, runs);
    if (!id) {
        static_cast<void>(writer.abandon());  // the next start removes the file too
        return id;
    }
    const std::string home = runtime::parent_path(directory);
    MOLDAU_CHECK(disk.rename(tail_path(directory, *id), tail_path(home, *id)));
    MOLDAU_CHECK(disk.sync_directory(home));
    return id;
}

}  // namespace

Result<> LogLoader::save_intact_batches(Offset cut, std::uint64_t position) {
    // Clients can read tails, and the metadata log holds secrets.
    if (options_.name.topic == "__cluster_metadata") return {};
    const auto path_of = [this](Offset base) { return stored_.path_of(offset_file_name(base, suffix::log)); };
    std::vector<IntactRun> runs;
    for (auto each = files_.find(cut); each != files_.end(); ++each)
        MOLDAU_CHECK(
            add_intact_runs(stored_.disk, path_of(each->first), each->first, each->first == cut ? position : 0, runs));
    if (runs.empty()) return {};

    const Offset first_intact = std::ranges::min(runs, {}, &IntactRun::first).first;
    SavedTail tail{.partition = options_.name,
                   .first = std::min(next_, first_intact),
                   .end = std::ranges::max(runs, {}, &IntactRun::end).end,
                   .saved_at = options_.now};
    // A power cut leaves holes among the unsynced batches, which are in the last segment.
    const bool is_in_last_segment = runs.back().path == path_of(cut);
    tail.high_watermark = is_in_last_segment ? tail.first : tail.end;
    const Result<std::string> id = save_intact_runs(stored_.disk, stored_.directory, tail, runs);
    if (!id && id.error().code == Errc::no_space && !is_reported(tail)) {
        // Otherwise a power cut would leave the partitions of a full disk offline.
        log::warn("{}: the disk is full, so the intact batches among the offsets {} to {} are not saved",
                  stored_.directory, first_intact, tail.end - 1);
        return {};
    }
    if (!id) return synced(std::unexpected(id.error()));
    const std::string line = fmt::format(
        "{}: offset {} is missing or damaged, so the log ends there. The intact batches among the offsets {} to {} are "
        "saved as tail {}: see 'moldau cluster tails --help'",
        stored_.directory, next_, first_intact, tail.end - 1, *id);
    if (is_reported(tail)) {
        log::error("{}", line);
    } else {
        log::warn("{}", line);
    }
    return {};
}

}  // namespace moldau::storage
