#pragma once
// Decides which manifests to merge and which snapshots to expire. Pure.

#include <span>
#include <string_view>
#include <vector>

#include <moldau/iceberg/manifest_list.h>

namespace moldau::iceberg {

/// Ten days at the default interval. Each commit writes all snapshots again, with about 600 bytes for each.
inline constexpr std::int64_t max_snapshots = 3000;
inline constexpr std::size_t manifests_per_merge = 100;
inline constexpr std::int64_t small_manifest_bytes = 512 << 10;

/// Begins the UUID in the names of our manifests and lists, unless they are in a directory of tables.
inline constexpr std::string_view own_uuid_prefix = "6d6f6c64-";

/// Returns whether the location is that of a manifest or a list that we wrote.
bool is_own_file(std::string_view location);

/// Returns the positions of manifests_per_merge small manifests of ours with the default spec, or none.
std::vector<std::size_t> plan_merge(const TableMetadata& table, std::span<const ManifestFile> manifests);

/// Returns our snapshots that are older than the table's limit, or than the last max_snapshots. Keeps those that a tag
/// or branch needs. Also keeps the parent of each foreign snapshot, because its engine finds the files that it replaced
/// only there, and all after the oldest foreign one.
std::vector<Snapshot> plan_expiry(const TableMetadata& table, Timestamp now);

}  // namespace moldau::iceberg
