#include "repair/lost_ends.h"

#include <algorithm>
#include <set>

#include <moldau/storage/log_names.h>

#include "transaction_index.h"

namespace moldau::storage {
namespace {

/// What the files beside the segments say about transactions.
struct TransactionEvidence {
    std::vector<CompletedTransaction> aborted;
    std::set<Offset> indexed_bases;  ///< of the segments that have any index left
    ProducerState producers;         ///< of the newest intact snapshot
    Offset snapshot_end = no_offset;
};

Result<> read_aborted(TransactionIndex index, std::uint64_t size_bytes, std::vector<CompletedTransaction>& aborted) {
    index.adopt(size_bytes);
    for (std::size_t slot = 0; slot < index.count();) {
        MOLDAU_TRY(piece, index.read_piece(slot, Offset(INT64_MAX)));
        aborted.insert(aborted.end(), piece.begin(), piece.end());
        slot += piece.size();
    }
    return {};
}

Result<> read_evidence(const LogOptions& options, TransactionEvidence& evidence) {
    MOLDAU_TRY(entries, options.disk.list(options.directory));
    for (const runtime::DirectoryEntry& entry : entries) {
        const std::string path = runtime::join_path(options.directory, entry.name);
        if (const auto base = offset_in_name(entry.name, suffix::index)) evidence.indexed_bases.insert(*base);
        if (const auto base = offset_in_name(entry.name, suffix::txn_index)) {
            evidence.indexed_bases.insert(*base);
            MOLDAU_CHECK(read_aborted({options.disk, path, *base}, entry.size, evidence.aborted));
        }
        const std::optional<Offset> end = offset_in_name(entry.name, suffix::snapshot);
        if (!end || *end <= evidence.snapshot_end) continue;
        MOLDAU_TRY(content, runtime::read_whole(options.disk, path));
        ProducerState producers;
        if (!producers.decode_snapshot(content, *end)) continue;
        evidence.producers = std::move(producers);
        evidence.snapshot_end = *end;
    }
    return {};
}

}  // namespace

void LostEndSearch::pass(const protocol::BatchView& batch) {
    const ProducerId id = batch.producer_id();
    if (batch.is_control()) {
        open_.erase(id);
        if (awaited_.erase(id) > 0) next_markers_.emplace(id, batch.base_offset());
    } else if (batch.is_transactional()) {
        open_.try_emplace(id, LostEnd{id, batch.producer_epoch(), batch.base_offset()});
    }
}

std::vector<LostEnd> LostEndSearch::take_open() {
    std::vector<LostEnd> taken;
    for (const auto& [id, transaction] : std::exchange(open_, {})) {
        taken.push_back(transaction);
        awaited_.insert(id);
    }
    return taken;
}

Result<> LostEndSearch::decide(const LogOptions& options, LogDamage& damage) const {
    TransactionEvidence evidence;
    MOLDAU_CHECK(read_evidence(options, evidence));
    const auto is_aborted_at = [&evidence](ProducerId id, Offset offset) {
        return std::ranges::any_of(evidence.aborted, [&](const CompletedTransaction& each) {
            return each.producer_id == id && each.first_offset <= offset && offset <= each.last_offset;
        });
    };
    const auto needs_no_marker = [&](const LostEnd& end, const SegmentDamage& lost) {
        const Offset lost_end = lost.end;
        if (is_aborted_at(end.producer_id, end.first_offset)) return true;
        const auto [first, last] = next_markers_.equal_range(end.producer_id);
        const auto next = std::find_if(first, last, [&](const auto& each) { return each.second >= lost_end; });
        // It would share the outcome of that marker.
        if (next != last) return end.commits && !is_aborted_at(end.producer_id, next->second);
        const ProducerEntry* known = evidence.producers.find(end.producer_id);
        const bool is_open =
            known != nullptr && known->in_transaction() && known->current_txn_first_offset <= end.first_offset;
        // Its coordinator will end it, if it is still open.
        return evidence.snapshot_end < lost_end ? lost.marker_of != end.producer_id : is_open;
    };
    for (DamagedSegment& segment : damage.segments) {
        for (SegmentDamage& each : segment.damage) {
            // The indexes have all aborts only up to the last checkpoint.
            const bool is_indexed = (options.clean_shutdown || each.end <= options.recovery_point) &&
                                    (!segment.is_missing || evidence.indexed_bases.contains(segment.base));
            for (LostEnd& end : each.lost_ends) end.commits = is_indexed;
            std::erase_if(each.lost_ends, [&](const LostEnd& end) { return needs_no_marker(end, each); });
        }
    }
    return {};
}

}  // namespace moldau::storage
