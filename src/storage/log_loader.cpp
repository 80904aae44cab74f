#include "log_loader.h"

#include <algorithm>

#include <fmt/format.h>

#include <moldau/base/assert.h>
#include <moldau/base/log.h>
#include <moldau/storage/journal_replay.h>
#include <moldau/storage/log_names.h>
#include <moldau/storage/partition_metadata.h>

#include "first_epochs.h"

namespace moldau::storage {

Result<std::unique_ptr<Log>> Log::open(const LogOptions& options) {
    std::unique_ptr<Log> log(new Log(options));
    LogLoader loader(*log, options);
    if (auto loaded = loader.load(); !loaded) return std::unexpected(std::move(loaded).error());
    return log;
}

Result<> LogLoader::load() {
    if (options_.prepared_token) return load_prepared();
    MOLDAU_CHECK(prepare_directory());
    MOLDAU_CHECK(load_identity());
    MOLDAU_CHECK(take_stock());
    MOLDAU_CHECK(load_epochs());
    MOLDAU_CHECK(load_segments());
    for (const Offset base : orphans_) MOLDAU_CHECK(remove_indexes(base));
    log_.log_end_ = next_;
    if (options_.clean_shutdown)
        MOLDAU_CHECK(check_nothing_lost(*stored_.segments.back(), stored_.segments.back()->size_bytes(),
                                        "the file ends too early"));
    if (log_.log_end_ < log_.log_start_) {
        if (log_.size_bytes() > 0) {
            keep_what_is_there();
        } else {
            MOLDAU_CHECK(start_at(log_.log_start_));
        }
    }
    // The epochs reach back to the first record in remote storage.
    Offset first = stored_.segments.front()->base();
    const bool is_tiered = has_remote_part(log_.config_.tiering);
    const bool may_be_ending =
        !is_tiered && log_.config_.has_remote_storage && (log_.config_.tiering == Tiering::ended || was_tiered_);
    if (const auto earliest = log_.epochs_.earliest(); earliest && (is_tiered || may_be_ending))
        first = std::min(first, earliest->start_offset);
    log_.log_start_ = std::max(log_.log_start_, first);
    if (may_be_ending && log_.log_start_ < stored_.first_segment_base()) log_.config_.tiering = Tiering::ending;
    if (log_.epochs_.truncate_from_end(log_.log_end_)) log_.epochs_dirty_ = true;
    if (log_.epochs_.truncate_from_start(log_.log_start_)) log_.epochs_dirty_ = true;
    if (has_remote_part(log_.config_.tiering))
        log_.epochs_dirty_ |= restore_first_epochs(log_.epochs_, stored_.segments, log_.log_start_, stored_.scratch);
    // After a crash what was read is in the page cache at best: it counts when the next flush has covered it.
    log_.durable_end_ = options_.clean_shutdown ? log_.log_end_ : std::min(options_.recovery_point, log_.log_end_);
    log_.recovery_point_ = log_.durable_end_;
    if (!options_.clean_shutdown) stored_.directory_dirty = true;
    if (gaps_are_noted_ && options_.clean_shutdown && !has_gap_) MOLDAU_CHECK(remove_file(gaps_file_name));
    // After a crash without checkpoints, recovery must not take what follows the gap for the remains of a lost tail.
    if (has_gap_ && !std::exchange(gaps_are_noted_, true))
        MOLDAU_CHECK(synced(runtime::write_atomically(stored_.disk, stored_.path_of(gaps_file_name), {})));
    if (!options_.clean_shutdown) MOLDAU_CHECK(rewind_transaction_indexes());
    const std::size_t snapshots = stored_.snapshots.offsets().size();
    MOLDAU_CHECK(log_.rebuild_producers(options_.now, !options_.clean_shutdown, indexed_end_));
    // One of records that were lost would count again, came it back once the log is as long as it was.
    removed_ = removed_ || stored_.snapshots.offsets().size() < snapshots;
    if (removed_) MOLDAU_CHECK(synced(stored_.disk.sync_directory(stored_.directory)));
    MOLDAU_CHECK(settle_transaction_indexes());
    stored_.settled = is_new_ || (options_.clean_shutdown && is_untouched());
    // An interrupted prepare_partitions() may have left names that are not durable.
    if (log_.log_end_ == Offset(0)) stored_.directory_dirty = true;
    Bytes().swap(stored_.scratch);  // recovery reads larger pieces than the log does afterwards
    return {};
}

Result<> LogLoader::load_prepared() {
    MOLDAU_ASSERT(required_end() == Offset(0) && options_.log_start == Offset(0));
    auto segment = segment_of(Offset(0), {});
    segment->reset_indexes();
    stored_.segments.push_back(std::move(segment));
    log_.journal.on_new_marker(*options_.prepared_token);
    stored_.settled = true;
    return log_.rebuild_producers(options_.now, false, indexed_end_);
}

bool LogLoader::is_untouched() const {
    return !removed_ && !stored_.directory_dirty && !log_.epochs_dirty_ &&
           std::ranges::none_of(stored_.segments, [](const auto& each) { return each->dirty || each->index_dirty; });
}

Result<> LogLoader::prepare_directory() {
    MOLDAU_TRY(there, stored_.disk.exists(stored_.directory));
    if (there) return {};
    if (required_end() > options_.log_start && required_end().value() > 0)
        return fail(Errc::corrupt,
                    fmt::format("{} is missing, and {}", stored_.directory, must_be_there(options_.log_start)));
    // Where the log directory itself is gone, another one of its name would begin empty.
    const std::string home = runtime::parent_path(stored_.directory);
    MOLDAU_TRY(mounted, stored_.disk.exists(home));
    if (!mounted) return fail(Errc::io, fmt::format("{} is gone: it was moved away, or is not mounted any more", home));
    is_new_ = true;
    MOLDAU_CHECK(stored_.disk.create_directories(stored_.directory));
    return synced(stored_.disk.sync_directory(runtime::parent_path(stored_.directory)));
}

std::string LogLoader::must_be_there(Offset first) const {
    return fmt::format(
        "offsets {} to {} must be there according to {}", first, required_end() - 1,
        options_.high_watermark == required_end() ? high_watermarks_file_name : recovery_points_file_name);
}

Result<> LogLoader::load_identity() {
    MOLDAU_TRY(stored, read_partition_metadata(stored_.disk, stored_.directory));
    if (!stored) {
        if (!log_.topic_id_) return {};
        // The creation of the directory was interrupted.
        if (!is_new_) MOLDAU_CHECK(synced(stored_.disk.sync_directory(runtime::parent_path(stored_.directory))));
        return write_partition_metadata(stored_.disk, stored_.directory, *log_.topic_id_);
    }
    if (log_.topic_id_ && *log_.topic_id_ != *stored)
        return fail(Errc::invalid,
                    fmt::format("{} has topic id {}, not {}: the topic was recreated; move the directory away",
                                stored_.directory, *stored, *log_.topic_id_));
    log_.topic_id_ = *stored;
    return {};
}

Result<> LogLoader::remove_file(std::string_view name) {
    auto removed = stored_.disk.remove(stored_.path_of(name));
    if (!removed && removed.error().code != Errc::not_found) return removed;
    removed_ = true;
    return {};
}

Result<> LogLoader::note_file(const runtime::DirectoryEntry& entry) {
    if (const auto base = offset_in_name(entry.name, suffix::log)) {
        files_[*base].log_bytes = entry.size;
        files_[*base].modified_at = entry.modified_at;
        files_[*base].has_log = true;
    } else if (const auto indexed = offset_in_name(entry.name, suffix::index)) {
        files_[*indexed].index_bytes = entry.size;
    } else if (const auto timed = offset_in_name(entry.name, suffix::time_index)) {
        files_[*timed].time_index_bytes = entry.size;
    } else if (const auto aborted = offset_in_name(entry.name, suffix::txn_index)) {
        files_[*aborted].transaction_index_bytes = entry.size;
    } else if (const auto taken = offset_in_name(entry.name, suffix::snapshot)) {
        stored_.snapshots.on_found(*taken);
    } else if (entry.name == gaps_file_name) {
        gaps_are_noted_ = true;
    } else if (entry.name == tiered_file_name) {
        was_tiered_ = true;
    } else if (entry.name.ends_with(suffix::deleted) || entry.name.ends_with(suffix::cleaned) ||
               entry.name.ends_with(".tmp") || entry.name == repair_file_name) {
        return remove_file(entry.name);
    }
    return {};
}

Result<> LogLoader::take_stock() {
    MOLDAU_TRY(entries, stored_.disk.list(stored_.directory));
    if (std::ranges::any_of(entries, [](const auto& entry) { return entry.name == incomplete_file_name; }))
        return fail(Errc::corrupt,
                    fmt::format("{} may lack acknowledged records that were in a damaged file. If no other replica "
                                "has them, stop the node and run 'moldau storage repair', which removes {}",
                                stored_.directory, stored_.path_of(incomplete_file_name)));
    if (std::ranges::any_of(entries, [](const auto& entry) { return entry.name.ends_with(suffix::swap); })) {
        MOLDAU_CHECK(finish_replacements(std::move(entries)));
        MOLDAU_TRY(after, stored_.disk.list(stored_.directory));
        entries = std::move(after);
    }
    for (const runtime::DirectoryEntry& entry : entries)
        if (!entry.is_directory) MOLDAU_CHECK(note_file(entry));
    // Indexes without a log.
    for (auto each = files_.begin(); each != files_.end();) {
        if (each->second.has_log) {
            ++each;
            continue;
        }
        // In a compacted log, only they show that a gap is a lost segment. So they stay until the log has opened.
        const bool is_evidence = log_.config_.cleanup_compact && each != files_.begin() &&
                                 std::next(each) != files_.end() && each->first < options_.recovery_point;
        if (is_evidence) orphans_.insert(each->first);
        if (!is_evidence) MOLDAU_CHECK(remove_indexes(each->first));
        each = files_.erase(each);
    }
    return {};
}

Result<> LogLoader::remove_indexes(Offset base) {
    for (const std::string_view each : {suffix::index, suffix::time_index, suffix::txn_index})
        MOLDAU_CHECK(remove_file(offset_file_name(base, each)));
    return {};
}

Result<> LogLoader::load_epochs() {
    const std::string path = stored_.path_of(LeaderEpochCache::file_name);
    auto content = runtime::read_whole(stored_.disk, path);
    if (!content && content.error().code == Errc::not_found) return {};
    if (!content) return std::unexpected(std::move(content).error().within(path));
    auto epochs = LeaderEpochCache::decode(text_of(*content));
    if (!epochs) return std::unexpected(std::move(epochs).error().within(path));
    log_.epochs_ = std::move(*epochs);
    has_epochs_ = true;
    return {};
}

std::unique_ptr<Segment> LogLoader::segment_of(Offset base, const Files& files) const {
    auto segment = std::make_unique<Segment>(stored_.disk, stored_.directory, base, options_.now);
    if (files.modified_at != no_timestamp) segment->modified_at = std::min(files.modified_at, options_.now);
    segment->adopt_log(files.log_bytes);
    segment->transaction_index().adopt(files.transaction_index_bytes);
    return segment;
}

Result<> LogLoader::load_segments() {
    if (files_.empty()) {
        if (required_end() > options_.log_start && required_end().value() > 0)
            return fail(Errc::corrupt,
                        fmt::format("{} has no segment, and {}", stored_.directory, must_be_there(options_.log_start)));
        return start_at(options_.log_start);
    }
    MOLDAU_CHECK(check_log_start());
    auto first_open = std::prev(files_.end());
    if (!options_.clean_shutdown) {
        first_open = files_.upper_bound(options_.recovery_point);
        if (first_open != files_.begin()) --first_open;
    }
    for (auto each = files_.begin(); each != first_open; ++each)
        MOLDAU_CHECK(adopt_closed(each->first, each->second, std::next(each)->first));
    if (options_.clean_shutdown) return open_active_clean(first_open->first, first_open->second);
    return recover_from(first_open);
}

Result<> LogLoader::adopt_closed(Offset base, const Files& files, Offset next_base) {
    auto segment = segment_of(base, files);
    bool has_indexes = files.index_bytes && files.time_index_bytes &&
                       segment->adopt_indexes(*files.index_bytes, *files.time_index_bytes);
    if (has_indexes && *files.time_index_bytes == 0 && files.log_bytes > 0) {
        // Right only where records have no timestamps, as in format v0.
        const auto first = segment->first_timestamp(stored_.scratch);
        if (!first && first.error().code != Errc::corrupt) return std::unexpected(first.error());
        has_indexes = first && *first == no_timestamp;
    }
    std::optional<Offset> end;
    if (has_indexes) {
        MOLDAU_TRY(found, segment->end_by_indexes(stored_.scratch));
        end = found;
    }
    if (!end) {
        MOLDAU_TRY(scanned, rebuild_indexes(*segment));
        end = scanned;
    }
    MOLDAU_CHECK(check_follows(*segment, *end, next_base));
    segment->release_files();
    next_ = next_base;
    stored_.segments.push_back(std::move(segment));
    return {};
}

Result<Offset> LogLoader::rebuild_indexes(Segment& segment) {
    log::warn("{}: an index is missing or damaged; both are recreated", segment.path(suffix::log));
    segment.reset_indexes();
    MOLDAU_TRY(end, segment.note_from(0, log_.config_.index_interval_bytes, stored_.scratch));
    MOLDAU_CHECK(segment.finish_indexes());
    segment.seal();
    return end;
}

std::unexpected<Error> LogLoader::refuse(const Error& damage) const {
    const bool can_be_repaired = options_.name.topic != "__cluster_metadata";
    return fail(damage.code,
                fmt::format("{}. The log is left as it is: restore {} from a copy{}", damage.message, stored_.directory,
                            can_be_repaired ? ", or stop the node and run 'moldau storage repair'" : ""));
}

// A segment begins where the one before ends. Compaction alone leaves gaps, and also in a topic that is compacted no
// longer: there the segment itself has some.
Result<> LogLoader::check_follows(Segment& segment, Offset end, Offset next_base) {
    if (end == next_base) return {};
    if (next_base <= options_.log_start) {
        whole_from_ = next_base;
        return {};
    }
    std::string_view what = "offsets of it are in the next segment too";
    if (end < next_base) {
        has_gap_ = true;
        // Moldau's compaction leaves no gaps.
        if (!may_have_gaps() && log_.config_.cleanup_compact && (orphans_.contains(end) || segment.size_bytes() == 0))
            return refuse({Errc::corrupt, fmt::format("{}: the segment with the offsets {} to {} is missing or empty",
                                                      stored_.directory, end, next_base - 1)});
        if (log_.config_.cleanup_compact || gaps_are_noted_) return {};
        MOLDAU_TRY(sparse, segment.has_gaps(stored_.scratch));
        if (sparse) return {};
        what = "the records in between are missing";
    }
    return refuse(
        {Errc::corrupt, fmt::format("{} at position {}: the file ends at offset {}, the next segment begins at {}: {} "
                                    "(if compaction removed the records, set cleanup.policy to compact,delete)",
                                    segment.path(suffix::log), segment.size_bytes(), end, next_base, what)});
}

// Apache Kafka's retention may have been quicker than its checkpoint. Ours is not; but of what never was durable the
// first segments may be missing as well as the last.
Result<> LogLoader::check_log_start() {
    const Offset first = files_.begin()->first;
    if (first <= options_.log_start)
        return was_tiered_ && log_.config_.tiering == Tiering::none ? remove_file(tiered_file_name) : Result<>();
    // Only the catalogue of remote segments can tell whether the records between are missing.
    if (log_.config_.tiering != Tiering::none || was_tiered_) return {};
    // A follower whose leader had deleted all that it had began anew here, and ended before the next checkpoint.
    const auto earliest = log_.epochs_.earliest();
    if (has_epochs_ && (!earliest || earliest->start_offset >= first)) return {};
    // As the log's start, `first` would make the other replicas delete their records too. An empty segment in the place
    // of the lost one lets recovery treat the loss as any other gap. Raft compares its log with its snapshots itself.
    const bool is_unchecked = !options_.clean_shutdown && required_end() <= options_.log_start;
    if (earliest && is_unchecked && !may_have_gaps() && options_.name.topic != "__cluster_metadata") {
        const Offset base = std::max(options_.log_start, earliest->start_offset);
        files_[base].has_log = true;
        return Segment(stored_.disk, stored_.directory, base, options_.now).create();
    }
    if (options_.log_start_is_exact && required_end() > options_.log_start)
        return refuse(
            {Errc::corrupt,
             fmt::format(
                 "{} begins at offset {}, but the log starts at {} according to {}: the records in between are missing",
                 stored_.path_of(offset_file_name(first, suffix::log)), first, options_.log_start,
                 log_starts_file_name)});
    if (options_.log_start.value() > 0)
        log::warn(
            "{} begins at offset {}, but the checkpoint says {}: retention has since deleted the records in between, "
            "or they are missing",
            stored_.directory, first, options_.log_start);
    return {};
}

// Kafka deletes them all. But a number that a checkpoint names is no reason to: where the end was lost with the power,
// retention deletes them once more.
void LogLoader::keep_what_is_there() {
    const Offset first = std::max(stored_.segments.front()->base(), whole_from_);
    log::error("{}: the checkpointed log start {} is beyond the log's end {}, and is ignored: the log begins at {}",
               stored_.directory, log_.log_start_, log_.log_end_, first);
    log_.log_start_ = first;
}

Result<> LogLoader::open_active_clean(Offset base, const Files& files) {
    auto segment = segment_of(base, files);
    MOLDAU_TRY(from, segment->load_indexes(Offset(INT64_MAX), stored_.scratch));
    next_ = base;
    if (files.log_bytes > 0) {
        auto end = segment->note_from(from, log_.config_.index_interval_bytes, stored_.scratch);
        if (!end) return refuse(std::move(end).error().within("after a clean shutdown"));
        next_ = *end;
    }
    stored_.segments.push_back(std::move(segment));
    return {};
}

Result<> LogLoader::start_at(Offset offset) {
    for (const auto& segment : stored_.segments) MOLDAU_CHECK(segment->remove());
    stored_.segments.clear();
    // The one at the new start tells of the producers of what retention has deleted.
    for (const Offset taken : stored_.snapshots.offsets())
        if (taken != offset) MOLDAU_CHECK(remove_file(offset_file_name(taken, suffix::snapshot)));
    stored_.snapshots.keep_only(offset);
    auto segment = std::make_unique<Segment>(stored_.disk, stored_.directory, offset, options_.now);
    MOLDAU_CHECK(segment->create());
    stored_.directory_dirty = true;
    stored_.segments.push_back(std::move(segment));
    next_ = log_.log_end_ = offset;
    return {};
}

}  // namespace moldau::storage
