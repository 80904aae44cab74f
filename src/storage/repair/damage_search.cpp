// Finds the damaged bytes and the lost offsets of a log.

#include <algorithm>
#include <map>

#include <fmt/format.h>

#include <moldau/storage/journal_replay.h>
#include <moldau/storage/log_names.h>
#include <moldau/storage/log_repair.h>

#include "batch_scanner.h"
#include "repair/lost_ends.h"
#include "repair/stored_epochs.h"

namespace moldau::storage {
namespace {

/// The position and the offset after the batches that count as intact so far.
struct Place {
    std::uint64_t position = 0;
    Offset next{0};
    LeaderEpoch epoch = no_leader_epoch;
};

class SegmentSearch {
 public:
    /// `limit`: no offset of the segment reaches it. `transactions` goes on from the previous segment.
    SegmentSearch(const runtime::File& file, std::uint64_t size_bytes, Offset base, Offset limit,
                  LeaderEpoch latest_epoch, LostEndSearch& transactions)
        : file_(file),
          size_bytes_(size_bytes),
          base_(base),
          limit_(limit),
          latest_epoch_(latest_epoch),
          transactions_(transactions),
          intact_{0, base} {}

    /// Passes the intact batches. Returns why the next one is damaged; an empty text at the end of the file.
    Result<std::string> pass_intact() {
        BatchScanner scanner(file_, intact_.position, size_bytes_, BatchScanner::Depth::checksums, buffer_);
        std::optional<Place> before_jump;
        while (scanner.next()) {
            const protocol::BatchView& batch = scanner.batch();
            if (const std::string_view damage = judge(scanner, intact_); !damage.empty()) {
                // No checksum covers an offset or an epoch. One that is too high shows at the next batch.
                if (!before_jump || !judge(scanner, *before_jump).empty()) return std::string(damage);
                intact_ = *before_jump;
                return "the offset or the leader epoch is too high";
            }
            const LeaderEpoch epoch = std::max(intact_.epoch, batch.partition_leader_epoch());
            const bool jumps = batch.base_offset() > intact_.next || epoch > intact_.epoch;
            before_jump = jumps ? std::optional(intact_) : std::nullopt;
            intact_ = {scanner.next_position(), batch.next_offset(), epoch};
            transactions_.pass(batch);
        }
        if (scanner.status()) return "";
        if (scanner.status().error().code != Errc::corrupt) return std::unexpected(scanner.status().error());
        return scanner.status().error().message;
    }

    /// Goes on at the next intact batch, or at the end of the file. Returns what it has skipped.
    Result<SegmentDamage> skip_damage() {
        SegmentDamage damage{intact_.position, 0, intact_.next, intact_.next};
        Bytes bytes(protocol::batch_layout::header_bytes);
        const protocol::BatchView header{ByteView(bytes)};
        MOLDAU_TRY(count, file_.read_at(bytes, intact_.position));
        if (count == bytes.size() && header.is_control()) damage.marker_of = header.producer_id();
        const auto fits = [this](const protocol::BatchView& batch) { return judge_header(batch, intact_).empty(); };
        MOLDAU_TRY(found, find_intact_batch(file_, intact_.position + 1, size_bytes_, fits));
        damage.size_bytes = found - damage.position;
        intact_.position = found;
        if (found == size_bytes_) return damage;
        MOLDAU_CHECK(file_.read_at(bytes, found));
        intact_.next = damage.end = header.base_offset();
        return damage;
    }

    const Place& intact() const { return intact_; }

 private:
    std::string_view judge(const BatchScanner& scanner, const Place& before) const {
        return scanner.crc_ok() ? judge_header(scanner.batch(), before) : "the CRC is wrong";
    }

    std::string_view judge_header(const protocol::BatchView& batch, const Place& before) const {
        const LeaderEpoch epoch = batch.partition_leader_epoch();
        if (const std::string_view order = order_damage(batch, base_, before.next); !order.empty()) return order;
        if (batch.next_offset() > limit_) return "the offsets are higher than the segment's";
        if (epoch != no_leader_epoch && epoch < before.epoch) return "the leader epoch goes back";
        return epoch > latest_epoch_ ? "the leader epoch is higher than the log's" : "";
    }

    const runtime::File& file_;
    const std::uint64_t size_bytes_;
    const Offset base_;
    const Offset limit_;
    const LeaderEpoch latest_epoch_;
    LostEndSearch& transactions_;
    Place intact_;
    Bytes buffer_;
};

class LogSearch {
 public:
    explicit LogSearch(const LogOptions& options) : options_(options) {}

    Result<LogDamage> run() && {
        MOLDAU_CHECK(list_files());
        MOLDAU_TRY(epochs, read_stored_epochs(options_));
        // After a crash the file may lack the newest epochs.
        if (options_.clean_shutdown) latest_epoch_ = epochs.latest_epoch().value_or(latest_epoch_);
        const Offset first = sizes_.empty() ? required_end_ : sizes_.begin()->first;
        // The same exceptions as at a start: remote storage, and a follower that has begun again at that offset.
        const bool begins_there = !sizes_.empty() && (!epochs.earliest() || epochs.earliest()->start_offset >= first);
        if (options_.log_start_is_exact && options_.config.tiering == Tiering::none && !was_tiered_ && !begins_there)
            add_missing(options_.log_start, std::min(first, required_end_));
        found_.end = first;
        for (auto each = sizes_.begin(); each != sizes_.end(); ++each) {
            const auto next = std::next(each);
            // Retention has deleted such a segment, and a start does not read it.
            if (next != sizes_.end() && next->first <= options_.log_start) continue;
            MOLDAU_TRY(goes_on, search(each->first, each->second, next == sizes_.end() ? no_offset : next->first));
            found_.drops_segments = !goes_on && next != sizes_.end();
            if (!goes_on) break;
        }
        if (found_.has_transactions) MOLDAU_CHECK(transactions_.decide(options_, found_));
        return std::move(found_);
    }

 private:
    Result<> list_files() {
        MOLDAU_TRY(entries, options_.disk.list(options_.directory));
        if (std::ranges::any_of(entries, [](const auto& each) { return each.name.ends_with(suffix::swap); })) {
            // Opening completes or discards the replacement before it reads the segments, and may fail afterwards.
            static_cast<void>(Log::open(options_));
            MOLDAU_TRY(after, options_.disk.list(options_.directory));
            entries = std::move(after);
        }
        for (const runtime::DirectoryEntry& entry : entries) {
            if (const auto base = offset_in_name(entry.name, suffix::log)) sizes_[*base] = entry.size;
            if (entry.name.ends_with(suffix::swap))
                return fail(Errc::corrupt, fmt::format("the interrupted compaction of {} cannot be completed; 'moldau "
                                                       "storage check' gives the reason",
                                                       entry.name));
            may_have_gaps_ = may_have_gaps_ || entry.name == gaps_file_name;
            was_tiered_ = was_tiered_ || entry.name == tiered_file_name;
            found_.is_incomplete = found_.is_incomplete || entry.name == incomplete_file_name;
        }
        return {};
    }

    /// After a crash, a start cuts the log at damage that follows the checkpoints, and saves the later intact batches.
    bool is_lost_tail(Offset next) const { return !options_.clean_shutdown && next >= required_end_; }

    /// `next_base`: no_offset for the last segment. Returns false if a start removes the later segments.
    Result<bool> search(Offset base, std::uint64_t size_bytes, Offset next_base) {
        const std::string path = runtime::join_path(options_.directory, offset_file_name(base, suffix::log));
        MOLDAU_TRY(file, options_.disk.open(path, runtime::OpenMode::read));
        const Offset highest = base + INT32_MAX;
        const Offset end = next_base == no_offset ? required_end_ : next_base;
        SegmentSearch search(*file, size_bytes, base, next_base == no_offset ? highest + 1 : next_base, latest_epoch_,
                             transactions_);
        DamagedSegment segment{base};
        bool is_cut = false;
        while (true) {
            MOLDAU_TRY(cause, search.pass_intact());
            is_cut = !cause.empty() && is_lost_tail(search.intact().next);
            if (cause.empty() || (is_cut && segment.damage.empty())) break;
            MOLDAU_TRY(damage, search.skip_damage());
            if (is_cut) damage = {damage.position, size_bytes - damage.position, damage.first, damage.first};
            damage.cause = std::move(cause);
            if (!is_cut && damage.position + damage.size_bytes == size_bytes)
                damage.end = std::clamp(end, damage.first, highest);
            add_damage(segment, std::move(damage));
            if (is_cut) break;
        }
        found_.end = std::max(search.intact().next, segment.damage.empty() ? base : segment.damage.back().end);
        if (is_cut && !segment.damage.empty()) found_.end = segment.damage.back().end;
        const bool is_compacted = next_base != no_offset && may_have_gaps_;
        const bool lacks_end = found_.end < end && !is_cut && !is_compacted;
        if (lacks_end && is_lost_tail(found_.end)) is_cut = true;
        // A file without any batch is replaced, because the next segment needs another name.
        if (lacks_end && !is_cut && found_.end == base) {
            found_.end = std::min(end, highest);
            add_damage(segment, {0, 0, base, found_.end, "the file is empty"});
        }
        if (!segment.damage.empty()) found_.segments.push_back(std::move(segment));
        if (lacks_end && !is_cut) add_missing(found_.end, end);
        return !is_cut;
    }

    void add_damage(DamagedSegment& segment, SegmentDamage damage) {
        damage.lost_ends = transactions_.take_open();
        found_.has_transactions = found_.has_transactions || !damage.lost_ends.empty();
        segment.damage.push_back(std::move(damage));
    }

    void add_missing(Offset first, Offset end) {
        for (; first < end; first = first + INT32_MAX) {
            add_damage(found_.segments.emplace_back(first, true),
                       {0, 0, first, std::min(end, first + INT32_MAX), "no segment has these offsets"});
            found_.end = end;
        }
    }

    const LogOptions& options_;
    const Offset required_end_ = std::max(options_.recovery_point, options_.high_watermark);
    std::map<Offset, std::uint64_t> sizes_;  ///< of the segments
    LeaderEpoch latest_epoch_{INT32_MAX};
    bool may_have_gaps_ = options_.written_by_kafka;  ///< between segments; Moldau's compaction leaves none
    bool was_tiered_ = false;
    LostEndSearch transactions_;
    LogDamage found_;
};

}  // namespace

Result<LogDamage> find_log_damage(const LogOptions& options) {
    return LogSearch(options).run();
}

}  // namespace moldau::storage
