#pragma once
// Compares the store and the plans of restores with the ledger. Each check returns a broken promise, or an empty text.

#include <set>

#include <moldau/backup/restore.h>

#include "ledger.h"
#include "store.h"

namespace moldau::sim {

inline constexpr const char* ledger_group = "readers";

/// Checks the starts, the ends and the group's offsets in a new backup, and marks the records that it has.
std::string check_backup(Ledger& ledger, const WrittenBackup& backup);

/// Checks that each record of a complete backup can be restored until the delay has passed since its deletion, and
/// until the time that the newest backup names.
std::string check_restorable(const Ledger& ledger, const PlainStore& store, Timestamp now);

/// Names an object that the newest backup does not need. Segments of the `excused` topics may stay.
/// Requires: the store has a backup.
std::string find_needless_object(const Ledger& ledger, const PlainStore& store, const std::set<TopicId>& excused);

/// Returns true if the store must have all objects that the backup names for the topic.
bool is_protected(const Ledger& ledger, const WrittenBackup& backup, const TopicLedger& topic);

/// Checks that a plan takes all that its backup promises, or says so.
std::string check_plan(const Ledger& ledger, const WrittenBackup& backup, const backup::RestorePlan& plan,
                       backup::GapRule rule);

/// Returns the records that a restored partition must have or may have. `is_exact`: no other plan has added any.
PartitionLedger restored_partition(const WrittenBackup& backup, const TopicLedger& source, std::int32_t index,
                                   tiering::OffsetRange restored, bool is_exact, Timestamp now);

/// Returns `no_offset` if the backup has none.
Offset group_offset_in(const backup::Backup& backup, const std::string& topic, std::int32_t index);

}  // namespace moldau::sim
