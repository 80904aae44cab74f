// Replaces damaged segments by copies in which placeholders stand for the lost offsets.

#include <algorithm>
#include <array>
#include <deque>
#include <map>

#include <fmt/format.h>

#include <moldau/protocol/batch_builder.h>
#include <moldau/storage/journal_replay.h>
#include <moldau/storage/log_names.h>
#include <moldau/storage/log_repair.h>

#include "batch_scanner.h"
#include "cleaner/segment_writer.h"
#include "log_loader.h"
#include "repair/stored_epochs.h"

namespace moldau::storage {
namespace {

Result<> unless_missing(Result<> done) {
    return !done && done.error().code == Errc::not_found ? Result<>() : done;
}

class SegmentRepair {
 public:
    SegmentRepair(const LogOptions& options, const LeaderEpochCache& epochs, const DamagedSegment& segment)
        : options_(options),
          disk_(options.disk),
          epochs_(epochs),
          segment_(segment),
          writer_(disk_, options.directory, segment.base, options.now, options.config.index_interval_bytes) {}

    Result<> run() {
        std::uint64_t size_bytes = 0;
        if (!segment_.is_missing) {
            MOLDAU_TRY(file, disk_.open(path_of(suffix::log), runtime::OpenMode::read));
            MOLDAU_TRY(size, file->size());
            file_ = std::move(file);
            size_bytes = size;
        }
        MOLDAU_CHECK(read_aborted());
        MOLDAU_CHECK(writer_.create());
        std::uint64_t position = 0;
        for (const SegmentDamage& damage : segment_.damage) {
            MOLDAU_CHECK(copy_batches(position, damage.position));
            MOLDAU_CHECK(set_aside(damage));
            position = damage.position + damage.size_bytes;
            MOLDAU_CHECK(fill(damage, position < size_bytes ? position : 0));
        }
        MOLDAU_CHECK(copy_batches(position, size_bytes));
        MOLDAU_CHECK(writer_.finish());
        return replace();
    }

 private:
    std::string path_of(std::string_view suffix, std::string_view mark = "") const {
        return runtime::join_path(options_.directory, offset_file_name(segment_.base, suffix) + std::string(mark));
    }

    Result<> read_aborted() {
        const Result<Bytes> content = runtime::read_whole(disk_, path_of(suffix::txn_index));
        if (!content) return unless_missing(std::unexpected(content.error()));
        TransactionIndex index(disk_, path_of(suffix::txn_index), segment_.base);
        index.adopt(content->size());
        while (aborted_.size() < index.count()) {
            MOLDAU_TRY(piece, index.read_piece(aborted_.size(), Offset(INT64_MAX)));
            aborted_.insert(aborted_.end(), piece.begin(), piece.end());
        }
        return {};
    }

    /// Enters the transaction whose marker was written last, if it was aborted.
    Result<> note_marker(Offset marker) {
        while (!aborted_.empty() && aborted_.front().last_offset < marker) aborted_.pop_front();
        if (aborted_.empty() || aborted_.front().last_offset != marker) return {};
        MOLDAU_CHECK(writer_.add_aborted(aborted_.front()));
        aborted_.pop_front();
        return {};
    }

    Result<> copy_batches(std::uint64_t from, std::uint64_t end) {
        if (from == end) return {};
        BatchScanner scanner(*file_, from, end, BatchScanner::Depth::headers, buffer_);
        while (scanner.next()) {
            const protocol::BatchView& batch = scanner.batch();
            MOLDAU_CHECK(writer_.copy(*file_, scanner.position(), batch, scanner.size_bytes()));
            if (batch.is_control()) MOLDAU_CHECK(note_marker(batch.base_offset()));
            if (batch.has_producer_id()) producer_epochs_[batch.producer_id()] = batch.producer_epoch();
            epoch_ = std::max(epoch_, batch.partition_leader_epoch());
            timestamp_ = batch.max_timestamp();
        }
        return scanner.status();
    }

    Result<> set_aside(const SegmentDamage& damage) {
        constexpr std::uint64_t copy_bytes = 1 << 20;
        if (damage.size_bytes == 0) return {};
        // Apache Kafka may remove a file whose name begins with an offset.
        const std::string name = fmt::format("damaged-{}-{}-{}", segment_.base, damage.position, damage.first);
        MOLDAU_TRY(copy, disk_.open(runtime::join_path(options_.directory, name), runtime::OpenMode::create));
        for (std::uint64_t done = 0; done < damage.size_bytes; done += copy_bytes) {
            Bytes piece(std::min(copy_bytes, damage.size_bytes - done));
            MOLDAU_CHECK(file_->read_at(piece, damage.position + done));
            MOLDAU_CHECK(copy->write_at(std::array{ByteView(piece)}, done));
        }
        return copy->sync();
    }

    /// Writes placeholders, and the lost markers of transactions. Without its marker, a transaction would share
    /// the outcome of the producer's next one. `following`: the position of the next intact batch; 0 if there is none.
    Result<> fill(const SegmentDamage& damage, std::uint64_t following) {
        Offset first = damage.first;
        const Offset end = damage.end;
        std::span<const LostEnd> lost_ends = damage.lost_ends;
        LeaderEpoch highest_epoch(INT32_MAX);
        if (following > 0) {
            BatchScanner scanner(*file_, following, INT32_MAX, BatchScanner::Depth::headers, buffer_);
            if (!scanner.next()) return scanner.status();
            highest_epoch = std::max(epoch_, scanner.batch().partition_leader_epoch());
            if (timestamp_ == no_timestamp) timestamp_ = scanner.batch().max_timestamp();
        }
        while (first < end) {
            while (!aborted_.empty() && aborted_.front().last_offset < first) aborted_.pop_front();
            epoch_ = std::clamp(epochs_.epoch_of(first).value_or(epoch_), epoch_, highest_epoch);
            const Offset marker = aborted_.empty() ? end : aborted_.front().last_offset;
            protocol::BatchOptions batch{.base_offset = first, .leader_epoch = epoch_};
            if (marker == first) {
                batch.producer_id = aborted_.front().producer_id;
                batch.producer_epoch = producer_epochs_[batch.producer_id];
                MOLDAU_CHECK(writer_.add(protocol::BatchView(protocol::end_transaction_batch(batch, {}, timestamp_))));
                MOLDAU_CHECK(note_marker(std::exchange(first, first + 1)));
                continue;
            }
            if (!lost_ends.empty()) {
                MOLDAU_CHECK(add_lost_end(lost_ends.front(), batch));
                lost_ends = lost_ends.subspan(1);
                first = first + 1;
                continue;
            }
            // A follower truncates at the start of an epoch, so no batch may span one.
            Offset next = std::min(end, marker);
            for (const EpochStart& each : epochs_.entries())
                if (each.start_offset > first) next = std::min(next, each.start_offset);
            MOLDAU_CHECK(writer_.add(protocol::BatchView(protocol::empty_batch(batch, next - 1, timestamp_))));
            first = next;
        }
        return {};
    }

    Result<> add_lost_end(const LostEnd& lost, protocol::BatchOptions batch) {
        batch.producer_id = lost.producer_id;
        batch.producer_epoch = lost.producer_epoch;
        MOLDAU_CHECK(writer_.add(
            protocol::BatchView(protocol::end_transaction_batch(batch, {.commit = lost.commits}, timestamp_))));
        if (lost.commits) return {};
        return writer_.add_aborted({lost.producer_id, lost.first_offset, batch.base_offset, lost.first_offset, true});
    }

    /// Once the log has the suffix .swap, a start completes the replacement.
    Result<> replace() {
        const std::string marker = runtime::join_path(options_.directory, repair_file_name);
        MOLDAU_CHECK(runtime::write_atomically(disk_, marker, {}));
        for (const std::string_view each : suffix::log_last) {
            MOLDAU_CHECK(unless_missing(disk_.rename(path_of(each, suffix::cleaned), path_of(each, suffix::swap))));
            MOLDAU_CHECK(disk_.sync_directory(options_.directory));
        }
        for (const std::string_view each : suffix::log_last)
            if (each != suffix::log) MOLDAU_CHECK(unless_missing(disk_.remove(path_of(each))));
        // The log comes first. While it has the suffix, Apache Kafka removes the other files with its name.
        for (const std::string_view each : suffix::log_first) {
            MOLDAU_CHECK(disk_.sync_directory(options_.directory));
            MOLDAU_CHECK(unless_missing(disk_.rename(path_of(each, suffix::swap), path_of(each))));
        }
        MOLDAU_CHECK(disk_.sync_directory(options_.directory));
        return disk_.remove(marker);
    }

    const LogOptions& options_;
    runtime::Disk& disk_;
    const LeaderEpochCache& epochs_;
    const DamagedSegment& segment_;
    SegmentWriter writer_;
    std::unique_ptr<runtime::File> file_;       ///< null for a missing segment
    std::deque<CompletedTransaction> aborted_;  ///< whose markers are not written yet
    std::map<ProducerId, ProducerEpoch> producer_epochs_;
    LeaderEpoch epoch_ = no_leader_epoch;  ///< of the last batch
    Timestamp timestamp_ = no_timestamp;   ///< likewise
    Bytes buffer_;
};

}  // namespace

Result<> repair_log(const LogOptions& options, const LogDamage& damage) {
    MOLDAU_TRY(epochs, read_stored_epochs(options));
    for (const DamagedSegment& segment : damage.segments) MOLDAU_CHECK(SegmentRepair(options, epochs, segment).run());
    MOLDAU_CHECK(unless_missing(options.disk.remove(runtime::join_path(options.directory, incomplete_file_name))));
    return options.disk.sync_directory(options.directory);
}

Result<> mark_log_incomplete(const LogOptions& options) {
    return runtime::write_atomically(options.disk, runtime::join_path(options.directory, incomplete_file_name), {});
}

}  // namespace moldau::storage
