#include <algorithm>
#include <set>

#include <fmt/format.h>

#include <moldau/iceberg/upkeep.h>

namespace moldau::iceberg {
namespace {

constexpr std::int64_t default_max_snapshot_age_ms = 5LL * 24 * 3600 * 1000;
// Bounds one request, and the deletions after it.
constexpr std::size_t max_expired_at_once = 1000;

bool is_outdated(const TableMetadata& table, const Snapshot& snapshot, std::int64_t max_age_ms, Timestamp now) {
    return now - snapshot.timestamp > max_age_ms ||
           snapshot.sequence_number <= table.last_sequence_number - max_snapshots;
}

void keep_branch(const TableMetadata& table, SnapshotId head, std::int64_t min_snapshots, std::int64_t max_age_ms,
                 Timestamp now, std::set<SnapshotId>& kept) {
    auto ancestor = table.snapshots.find(head);
    for (std::int64_t count = 0; ancestor != table.snapshots.end() && count < std::ssize(table.snapshots); ++count) {
        const Snapshot& snapshot = ancestor->second;
        if (count >= min_snapshots && is_outdated(table, snapshot, max_age_ms, now)) return;
        kept.insert(snapshot.id);
        ancestor = snapshot.parent ? table.snapshots.find(*snapshot.parent) : table.snapshots.end();
    }
}

}  // namespace

bool is_own_file(std::string_view location) {
    const std::string_view name = location.substr(location.rfind('/') + 1);
    if (name.contains(own_uuid_prefix)) return true;
    return name.starts_with(fmt::format("{}-", engine_name)) &&
           (name.ends_with("-manifest.avro") || name.ends_with("-list.avro"));
}

std::vector<std::size_t> plan_merge(const TableMetadata& table, std::span<const ManifestFile> manifests) {
    std::vector<std::size_t> positions;
    for (std::size_t i = 0; i < manifests.size(); ++i) {
        const ManifestFile& manifest = manifests[i];
        if (manifest.spec_id == table.spec.id && manifest.size_bytes < small_manifest_bytes &&
            is_own_file(manifest.location))
            positions.push_back(i);
        if (positions.size() == manifests_per_merge) return positions;
    }
    return {};
}

std::vector<Snapshot> plan_expiry(const TableMetadata& table, Timestamp now) {
    if (!table.flag_property("gc.enabled", true)) return {};
    const std::int64_t max_age_ms =
        table.number_property("history.expire.max-snapshot-age-ms", default_max_snapshot_age_ms);
    const std::int64_t min_snapshots = table.number_property("history.expire.min-snapshots-to-keep", 1);
    std::set<SnapshotId> kept;
    for (const auto& [name, reference] : table.references) {
        kept.insert(reference.snapshot);
        if (reference.is_branch)
            keep_branch(table, reference.snapshot, reference.min_snapshots.value_or(min_snapshots),
                        reference.max_snapshot_age_ms.value_or(max_age_ms), now, kept);
    }
    // A gap after a foreign snapshot would make it look rolled back, and some engines then delete the files it added.
    std::int64_t first_foreign = INT64_MAX;
    for (const auto& [id, snapshot] : table.snapshots) {
        if (snapshot.is_ours) continue;
        first_foreign = std::min(first_foreign, snapshot.sequence_number);
        if (snapshot.parent) kept.insert(*snapshot.parent);
    }

    std::multimap<std::int64_t, const Snapshot*> by_sequence;
    for (const auto& [id, snapshot] : table.snapshots)
        if (snapshot.sequence_number < first_foreign && is_outdated(table, snapshot, max_age_ms, now) &&
            !kept.contains(id))
            by_sequence.emplace(snapshot.sequence_number, &snapshot);
    std::vector<Snapshot> expired;
    for (const auto& [sequence_number, snapshot] : by_sequence)
        if (expired.size() < max_expired_at_once) expired.push_back(*snapshot);
    return expired;
}

}  // namespace moldau::iceberg
