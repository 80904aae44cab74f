#pragma once
// Lists and reads the segments, backups and packs in a store, without a cluster. All calls wait for the store.

#include <array>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include <moldau/backup/format.h>
#include <moldau/objects/store.h>
#include <moldau/tiering/manifest.h>

namespace moldau::backup {

using IndexedWork = std::function<Result<>(std::size_t index)>;

/// Calls `work` for each index below `count`, until one call fails.
Result<> for_each_in_order(std::size_t count, const IndexedWork& work);

struct Store {
    objects::Store* objects;  ///< not null
    std::string prefix;
    /// A program with threads lets the calls overlap.
    Result<> (*for_each)(std::size_t count, const IndexedWork& work) = for_each_in_order;

    std::string key_of(const tiering::SegmentName& segment, tiering::ObjectKind kind) const {
        return prefix + segment.stem() + std::string(suffix_of(kind));
    }
};

/// The sizes of a segment's objects by their kinds; `nullopt` for a missing one.
struct SegmentObjects {
    std::array<std::optional<std::uint64_t>, tiering::object_kinds.size()> sizes;

    std::optional<std::uint64_t> size_of(tiering::ObjectKind kind) const { return sizes.at(std::to_underlying(kind)); }
    std::uint64_t total_bytes() const;
};
using StoredSegments = std::map<tiering::SegmentName, SegmentObjects>;

/// Lists all segments below the prefix, and ignores other objects.
Result<StoredSegments> list_segments(const Store& store);

/// Returns the manifests in the order of `segments`, or why each cannot be used. Fails as a whole once the store does.
Result<std::vector<Result<tiering::Manifest>>> read_manifests(const Store& store, const StoredSegments& segments);

/// Returns the backups of all clusters, by owner and time.
Result<std::vector<BackupName>> list_backups(const Store& store);
Result<Backup> read_backup(const Store& store, const BackupName& name);

struct OwnObjects {
    std::set<Timestamp> backups;
    PackSizes packs;
};
/// Lists the backups and packs of one cluster.
Result<OwnObjects> list_own_objects(const Store& store, TopicId owner);
/// Returns the other generations of a cluster that have an object in the store, if only the marker of a lockout.
Result<std::set<TopicId>> list_other_generations(const Store& store, TopicId owner);
/// Returns the error for a store that has no backup of a cluster that has written some.
Error lacks_backups(const Store& store);

/// Returns the first partition whose records the store no longer has, judged by listings; an empty text if none.
std::string find_expired(const Backup& backup, const PackSizes& packs, const StoredSegments& segments);

/// Returns whole batches of a segment from `position` on: some megabytes, and at least one. Errors: corrupt if the
/// first one is damaged.
Result<Bytes> read_batches(const Store& store, const tiering::Manifest& segment, std::uint64_t position);

/// Errors: corrupt if the bytes are not those that were written.
Result<Bytes> read_extent(const Store& store, TopicId owner, const Extent& extent);

/// Returns the ids of the remote segments that the catalogue of a backup names. It reads only as far as `until`
/// reaches, which is the same catalogue or that of an earlier backup.
Result<std::set<Uuid>> read_segment_list(const Store& store, TopicId owner, const Backup::Partitions& catalogue,
                                         const Backup::Partitions& until);

/// Returns true if the error concerns one object, and not the store.
bool is_of_one_object(const Error& error);

}  // namespace moldau::backup
