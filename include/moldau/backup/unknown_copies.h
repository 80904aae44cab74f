#pragma once
// Keeps the remote segments of a clone out of a restore. A backup lists the copies of its cluster
// (tiering/copier.h), so a clone's copies are unknown to it, however briefly the clone has run. Pure.

#include <vector>

#include <moldau/backup/format.h>
#include <moldau/tiering/manifest.h>

namespace moldau::backup {

/// The copies that some backups of one cluster list.
struct KnownCopies {
    tiering::Copiers copiers{};
    Timestamp complete_until = no_timestamp;  ///< they contain each copy that the cluster has made before this time

    /// Adds those of a backup that was written at `time`.
    void add(const OwnCopies& listed, Timestamp time);
};

/// The offsets of the copies that the backups do not list. Both lists are sorted and joined.
struct UnknownCopies {
    /// Of a clone, or without any offset that the known copies lack.
    std::vector<tiering::OffsetRange> foreign{};
    /// A clone has made them, or an own broker that has started after the backups, or the catalogue has lost them.
    std::vector<tiering::OffsetRange> unconfirmed{};
};

/// Removes the unknown copies from the segments of one partition. With `keeps_unconfirmed` it removes only the foreign
/// ones.
UnknownCopies drop_unknown_copies(std::vector<tiering::Manifest>& segments, const KnownCopies& known,
                                  const PartitionBackup& promised, bool keeps_unconfirmed);

}  // namespace moldau::backup
