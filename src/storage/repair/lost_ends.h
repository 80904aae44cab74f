#pragma once
// Finds the transactions whose markers are among a log's lost offsets, and their outcomes. The leader's indexes and
// snapshots still know these, but a follower that copies the log later has only its batches.

#include <map>
#include <set>
#include <vector>

#include <moldau/protocol/record_batch.h>
#include <moldau/storage/log_repair.h>

namespace moldau::storage {

class LostEndSearch {
 public:
    /// Takes the intact batches in their order.
    void pass(const protocol::BatchView& batch);
    /// Returns the transactions that are open where offsets are lost.
    std::vector<LostEnd> take_open();
    /// Removes from `damage` those that need no marker, and sets the outcomes of the others.
    Result<> decide(const LogOptions& options, LogDamage& damage) const;

 private:
    std::map<ProducerId, LostEnd> open_;
    std::set<ProducerId> awaited_;  ///< of taken transactions, until their next markers
    std::multimap<ProducerId, Offset> next_markers_;
};

}  // namespace moldau::storage
