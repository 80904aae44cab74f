// Appending, rolling and flushing.

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include <moldau/base/assert.h>
#include <moldau/base/log.h>
#include <moldau/storage/log.h>
#include <moldau/storage/log_names.h>
#include <moldau/storage/stored_batch.h>

#include "segment.h"

namespace moldau::storage {

using protocol::BatchView;

namespace {

Bytes copy_of_text(std::string_view text) {
    return Bytes(text.begin(), text.end());
}

/// Unlike size_bytes(), also right for the header that stands for a message of format v0 or v1.
std::uint32_t stored_size(const BatchView& batch) {
    return static_cast<std::uint32_t>(batch.batch_length()) + std::uint32_t{protocol::batch_layout::overhead_bytes};
}

}  // namespace

/// What goes into the active segment with the next write.
struct Log::Pending {
    std::size_t batches = 0;
    std::uint64_t bytes = 0;
};

Log::Log(const LogOptions& options)
    : files_(options.disk, options.directory),
      name_(options.name),
      topic_id_(options.topic_id),
      config_(options.config),
      log_start_(options.log_start),
      compaction(*this, files_, options.first_dirty) {}

bool Log::needs_flush() const {
    const Segment& last = *files_.segments.back();
    return durable_end_ < log_end_ || epochs_dirty_ || truncation_unsynced_ || (last.dirty && last.cut_back);
}

bool Log::fits(const BatchView& batch, const Pending& pending, Timestamp now) {
    constexpr std::int64_t largest_delta = INT32_MAX;
    Segment& segment = active();
    if (batch.last_offset() - segment.base() > largest_delta) return false;
    const std::uint64_t filled = segment.size_bytes() + pending.bytes;
    if (filled == 0) return true;
    if (filled + stored_size(batch) > static_cast<std::uint64_t>(config_.segment_bytes)) return false;
    if (segment.indexes_full(pending.batches, config_.segment_index_bytes)) return false;
    std::int64_t limit_ms = config_.segment_ms;
    // Spreads the rolls of logs that began together; the same for a segment however often it is asked.
    if (config_.segment_jitter_ms > 0 && config_.segment_ms > 0) {
        const auto seed = static_cast<std::uint64_t>(segment.base().value()) * 0x9e3779b97f4a7c15U +
                          std::hash<std::string_view>{}(name_.topic) +
                          static_cast<std::uint64_t>(name_.partition.value());
        limit_ms -= static_cast<std::int64_t>(
            seed % static_cast<std::uint64_t>(std::min(config_.segment_jitter_ms, config_.segment_ms)));
    }
    return segment.size_bytes() == 0 || segment.waited_for_roll(now, batch.max_timestamp()) <= limit_ms;
}

Result<> Log::append(std::span<const ByteView> batches, Timestamp now, const BufferOwner& owner) {
    if (files_.failure) return std::unexpected(*files_.failure);
    if (truncation_unsynced_) return fail(Errc::would_block, files_.directory + ": a truncation is not on disk yet");
    files_.settled = false;
    Offset next = log_end_;
    for (const ByteView bytes : batches) {
        const StoredBatch stored(bytes);
        const BatchView batch = stored.view();
        if (batch.base_offset() < next || batch.last_offset_delta() < 0)
            return fail(Errc::invalid,
                        fmt::format("{}: a batch of offsets {} to {} does not follow on {}", files_.directory,
                                    batch.base_offset(), batch.last_offset(), next - 1));
        next = batch.next_offset();
    }
    while (!batches.empty()) {
        const StoredBatch stored(batches.front());
        const BatchView first = stored.view();
        if (!fits(first, {}, now)) {
            // The end, so that a segment begins where the one before ends: recovery can tell a lost tail.
            const bool near = first.last_offset() - log_end_ <= INT32_MAX;
            MOLDAU_CHECK(roll_at(near ? log_end_ : first.base_offset(), now, true));
        }
        Pending pending;
        while (pending.batches < batches.size()) {
            const StoredBatch batch(batches[pending.batches]);
            if (pending.batches > 0 && !fits(batch.view(), pending, now)) break;
            pending.bytes += batch.bytes().size();
            ++pending.batches;
        }
        MOLDAU_CHECK(append_to_active(batches.first(pending.batches), pending.bytes, now, owner));
        batches = batches.subspan(pending.batches);
    }
    write_back_if_due();
    return {};
}

Result<> Log::write_to_active(std::span<const ByteView> batches, std::uint64_t bytes) {
    bool torn = false;
    if (auto written = active().write(batches, bytes, &torn); !written) {
        Error error = std::move(written).error().within(active().path(suffix::log));
        if (torn || error.code == Errc::io) return files_.broken(std::move(error));
        // The journal cannot record that the write was taken back.
        files_.directory_dirty |= journal.has_marker();
        return std::unexpected(std::move(error));
    }
    return {};
}

void Log::write_gathered() {
    if (active().written_bytes() == active().size_bytes()) return;
    if (auto file = active().file(); !file && !files_.failure) static_cast<void>(files_.broken(std::move(file).error()));
    write_back_if_due();
}

Result<> Log::append_to_active(std::span<const ByteView> batches, std::uint64_t bytes, Timestamp now,
                               const BufferOwner& owner) {
    std::uint64_t position = active().size_bytes();
    const bool is_gathered =
        owner && batches.size() == 1 &&
        active().gather(batches.front(), owner, flush_in_flight(), static_cast<std::uint64_t>(config_.segment_bytes));
    if (!is_gathered) MOLDAU_CHECK(write_to_active(batches, bytes));
    for (const ByteView each : batches) {
        note_appended(StoredBatch(each).view(), position, now);
        position += each.size();
    }
    files_.snapshots.on_appended(bytes);
    bytes_since_checkpoint_ += bytes;
    journal.keep_copy(batches, bytes, is_gathered);
    return {};
}

void Log::note_appended(const BatchView& batch, std::uint64_t position, Timestamp now) {
    active().note(batch, position, stored_size(batch), config_.index_interval_bytes);
    active().modified_at = now;
    unread.on_append(batch.base_offset(), now);
    files_.recent[files_.recent_next++ % files_.recent.size()] = {batch.base_offset(), batch.last_offset(), position,
                                                                  stored_size(batch)};
    if (batch.partition_leader_epoch().value() >= 0) {
        epochs_.assign(batch.partition_leader_epoch(), batch.base_offset());
        const bool is_first_of_epoch = epochs_.entries().back().start_offset >= log_end_;
        epochs_dirty_ |= is_first_of_epoch;
    }
    log_end_ = batch.next_offset();
    const auto completed = producers_.apply(batch, now, config_.foreign_end);
    if (completed && completed->aborted) note_aborted(*completed);
}

// The entry waits for the next checkpoint, because recovery finds the aborts after the recovery point in the batches.
void Log::note_aborted(const CompletedTransaction& transaction) {
    active().transaction_index().note(transaction);
    active().transactions_dirty = true;
}

Result<> Log::write_transaction_indexes() {
    for (const auto& segment : files_.segments)
        if (segment->transactions_dirty) MOLDAU_CHECK(segment->transaction_index().complete());
    return {};
}

void Log::assign_epoch(LeaderEpoch epoch, Offset start_offset) {
    // An epoch without records is not written down: after a start the next epoch begins at the same offset.
    if (epochs_.assign(epoch, start_offset) && start_offset < log_end_) epochs_dirty_ = true;
}

void Log::write_back_if_due() {
    Segment& segment = active();
    // The next sync of the journal waits until the device has stored this too.
    constexpr std::int64_t max_bytes_beside_journal = 256 << 10;
    const bool is_journaled = journal.has_entries() && files_.unflushed_bytes() < max_bytes_beside_journal / 4;
    const std::int64_t limit = std::min(config_.write_back_bytes, is_journaled ? max_bytes_beside_journal : INT64_MAX);
    // The kernel writes a partly filled page again with the next batch, and a folio with all its pages.
    const auto piece = static_cast<std::uint64_t>(std::clamp<std::int64_t>(limit, 1, max_bytes_beside_journal));
    const std::uint64_t end = segment.written_bytes() / piece * piece;
    if (std::cmp_less(end - std::min(end, segment.written_back), limit)) return;
    auto file = segment.file();
    if (!file) return;
    (*file)->write_back(segment.written_back, end - segment.written_back);
    segment.written_back = end;
}

Result<> Log::roll(Timestamp now) {
    if (files_.failure) return std::unexpected(*files_.failure);
    if (active().size_bytes() == 0) return {};
    return roll_at(log_end_, now);
}

Result<> Log::roll_at(Offset base, Timestamp now, bool precedes_append) {
    write_gathered();
    if (files_.failure) return std::unexpected(*files_.failure);
    files_.settled = false;
    Segment& old = active();
    // An empty segment that begins too early for the next batch.
    const bool replaces = old.size_bytes() == 0;
    if (auto finished = old.finish_indexes(); !finished) return files_.not_done(std::move(finished).error());
    // Recovery does not look at a segment behind which another one begins: what was taken back must not return, not
    // even where the power fails right after the next one got its name.
    if (old.cut_back) {
        MOLDAU_TRY(file, old.file());
        if (auto synced = file->sync(); !synced) return files_.broken(std::move(synced).error());
        old.cut_back = false;
    }
    auto segment = std::make_unique<Segment>(files_.disk, files_.directory, base, now);
    segment->join(files_.open_files);
    files_.directory_dirty =
        true;  // also where nothing comes of it: no recovery point may pass a name that could come back
    if (auto made = segment->create(); !made) {
        // A smaller batch may still find room in the old segment, where the next one then must not begin already.
        if (auto removed = segment->remove(); !removed) return files_.broken(std::move(removed).error());
        return files_.not_done(std::move(made).error());
    }
    if (replaces) {
        MOLDAU_ASSERT(base != old.base());
        if (auto removed = old.remove(); !removed) return files_.not_done(std::move(removed).error());
        files_.segments.pop_back();
    } else {
        old.seal();
    }
    files_.segments.push_back(std::move(segment));
    files_.recent.fill({});
    auto snapshot = precedes_append ? files_.snapshots.write_soon(producers_, log_end_, files_.directory_dirty)
                                    : files_.snapshots.write(producers_, log_end_, files_.directory_dirty);
    // Without one the next start reads more.
    if (!snapshot && !is_shortage(snapshot.error())) return files_.broken(std::move(snapshot).error());
    if (!snapshot)
        log::warn("{}: no producer snapshot at {}: {}", files_.directory, log_end_, snapshot.error().message);
    return {};
}

// Only a recovery point relies on indexes, so the producers that wait for the flush after a roll do not wait for them.
Result<> Log::add_dirty_segments(FlushJob& job, bool with_indexes) {
    // Dirty segments come last, except those whose indexes a start has rebuilt: a checkpoint looks at all. Marks are
    // cleared only once all files are open; otherwise the next flush would prove too much.
    auto dirty_end = files_.segments.rbegin();
    for (; dirty_end != files_.segments.rend(); ++dirty_end) {
        Segment& segment = **dirty_end;
        const bool is_active = dirty_end == files_.segments.rbegin();
        if (job.kind == FlushKind::data && !is_active && !segment.dirty && !segment.index_dirty) break;
        if (!segment.dirty) continue;
        auto file = segment.file();
        if (!file && is_shortage(file.error())) return std::unexpected(std::move(file).error());
        if (!file) return files_.broken(std::move(file).error());
        job.files.insert(job.files.begin(), std::move(*file));
    }
    for (auto each = files_.segments.rbegin(); each != dirty_end; ++each) {
        Segment& segment = **each;
        job.first_dirty = segment.base();
        segment.dirty = false;
        if (!with_indexes) continue;
        if (segment.index_dirty) {
            job.index_paths.push_back(segment.path(suffix::index));
            job.index_paths.push_back(segment.path(suffix::time_index));
        }
        if (segment.transactions_dirty) job.index_paths.push_back(segment.path(suffix::txn_index));
        segment.index_dirty = segment.transactions_dirty = false;
    }
    return {};
}

Result<FlushJob> Log::begin_flush(FlushKind kind, JournalToken next_token) {
    MOLDAU_ASSERT(!flush_in_flight());
    write_gathered();
    if (files_.failure) return std::unexpected(*files_.failure);
    if (truncation_unsynced_) {
        if (auto prepared = prepare_truncation_flush(); !prepared) return files_.not_done(std::move(prepared).error());
    }
    FlushJob job;
    job.covers_to = log_end_;
    job.end = {active().base(), active().size_bytes()};
    job.kind = kind;
    job.truncations = truncations_;
    job.directory = files_.directory;
    if (kind == FlushKind::checkpoint) {
        active().dirty |= active().cut_back;
        auto written = active().finish_indexes();
        if (written) written = write_transaction_indexes();
        if (!written && !is_shortage(written.error())) return files_.broken(std::move(written).error());
        // A full disk has no room for a checkpoint; the records are made durable all the same.
        if (!written) job.kind = FlushKind::data;
        retention.on_checkpoint(written ? std::nullopt : std::optional(std::move(written).error()));
    }
    MOLDAU_CHECK(add_dirty_segments(job, job.kind == FlushKind::checkpoint || truncation_unsynced_));
    files_.snapshots.add_deferred_to(job);
    if (job.kind == FlushKind::checkpoint) {
        files_.snapshots.add_to(job, producers_, active().base());
        bytes_since_checkpoint_ = 0;
    }
    job.marker = journal.plan_marker_change(kind, next_token);
    if (epochs_dirty_) job.epochs = {files_.path_of(LeaderEpochCache::file_name), copy_of_text(epochs_.encode())};
    job.sync_directory = files_.directory_dirty || !job.index_paths.empty();
    epochs_dirty_ = files_.directory_dirty = false;
    files_.job_in_flight = true;
    return job;
}

void Log::finish_flush(FlushJob job, const Result<FlushOutcome>& outcome) {
    MOLDAU_ASSERT(files_.job_in_flight);
    files_.job_in_flight = false;
    // The system tells of a failed write once: this flush may have succeeded because another sync was told.
    if (files_.failure) return;
    if (!outcome) {
        static_cast<void>(files_.broken(outcome.error()));
        return;
    }
    if (job.marker) journal.on_new_marker(outcome->token);
    const bool is_checkpoint = job.kind == FlushKind::checkpoint && outcome->complete && !outcome->checkpoint_refused;
    files_.snapshots.finish_deferred(job, outcome->roll_snapshots_written && job.truncations == truncations_);
    if (job.snapshot && (!is_checkpoint || job.truncations != truncations_)) files_.snapshots.remove(job.covers_to);
    if (job.truncations != truncations_) {
        // What it synced may have been cut since, and what came after needs another.
        for (const auto& segment : files_.segments) segment->dirty = true;
        files_.directory_dirty = epochs_dirty_ = true;
        return;
    }
    if (!outcome->complete) {
        for (auto each = files_.segments.rbegin(); each != files_.segments.rend() && (*each)->base() >= job.first_dirty;
             ++each)
            (*each)->index_dirty = (*each)->transactions_dirty = true;
        files_.directory_dirty = epochs_dirty_ = true;
        return;
    }
    advance_durable_end(job.covers_to, job.end);
    if (!outcome->epochs_written) epochs_dirty_ = true;
    if (outcome->epochs_written) truncation_unsynced_ = false;
    if (job.kind == FlushKind::checkpoint) retention.on_checkpoint(outcome->checkpoint_refused);
    if (!is_checkpoint) return;
    if (!active().dirty) active().cut_back = false;
    recovery_point_ = std::max(recovery_point_, job.covers_to);
    if (!job.snapshot_to_sync.empty()) files_.snapshots.on_synced(job.newest_snapshot);
    files_.snapshots.remove_superseded(
        job.newest_snapshot, [this](Offset at) { return files_.segments[files_.index_of(at)]->base() == at; });
    const bool all_written = std::ranges::none_of(
        files_.segments, [](const auto& each) { return each->dirty || each->index_dirty || each->transactions_dirty; });
    files_.settled = recovery_point_ == log_end_ && !epochs_dirty_ && !files_.directory_dirty && all_written;
}

void Log::finish_journal_flush(const JournalFlush& flush, const Result<>& outcome) {
    // Apache Kafka knows no journal, and must find each acknowledged batch after kill -9.
    if (active().base() == flush.end.segment_base && active().written_bytes() < flush.end.position) write_gathered();
    if (journal.end_flush(outcome) && flush.truncations == truncations_)
        advance_durable_end(flush.covers_to, flush.end);
}

void Log::advance_durable_end(Offset offset, SegmentPosition end) {
    durable_end_ = std::max(durable_end_, offset);
    if (active().base() == end.segment_base) active().flushed_bytes = end.position;
}

Result<> Log::close() {
    MOLDAU_ASSERT(!flush_in_flight());
    if (files_.failure) return std::unexpected(*files_.failure);
    if (!files_.settled) {
        MOLDAU_TRY(job, begin_flush(FlushKind::checkpoint));
        const Result<FlushOutcome> outcome = job.run(files_.disk);
        finish_flush(std::move(job), outcome);
        if (!outcome) return std::unexpected(outcome.error());
        if (!outcome->complete)
            return fail(Errc::no_descriptors, files_.directory + ": too few descriptors to close cleanly");
        if (!files_.settled) return fail(Errc::no_space, fmt::format("{}: no room to close cleanly", files_.directory));
    }
    for (const auto& segment : files_.segments) segment->release_files();
    return journal.remove_unused_marker();
}

void Log::join(OpenFiles* files) {
    files_.open_files = files;
    for (const auto& segment : files_.segments) segment->join(files);
}

}  // namespace moldau::storage
