#include "upkeep.h"

#include <algorithm>

#include <moldau/iceberg/requests.h>
#include <moldau/iceberg/upkeep.h>

namespace moldau::lake {
namespace {

Result<> merge_manifests(Table& table) {
    MOLDAU_TRY(manifests, table.read_manifests());
    const std::vector<std::size_t> positions = iceberg::plan_merge(table.metadata(), manifests);
    if (positions.empty()) return {};
    iceberg::Snapshot snapshot = iceberg::next_snapshot(table.metadata(), table.new_snapshot_id(), table.now());
    iceberg::ManifestWriter writer(table.metadata().spec, snapshot.id);
    for (const std::size_t position : positions) {
        const iceberg::ManifestFile& manifest = manifests[position];
        MOLDAU_TRY(content, table.files().get(manifest.location));
        Result<> copied = iceberg::read_manifest(
            manifest, content, [&writer](const auto& file, const auto& origin) { writer.add(file, origin); });
        if (!copied) return std::unexpected(std::move(copied).error().within(manifest.location));
    }
    const iceberg::WrittenManifest merged =
        std::move(writer).finish(table.new_metadata_location("manifest"), table.metadata().schema);
    MOLDAU_CHECK(table.files().put(merged.entry.location, merged.content));

    std::vector<iceberg::ManifestFile> next;
    for (std::size_t i = 0; i < manifests.size(); ++i) {
        if (i == positions.front()) next.push_back(merged.entry);
        if (!std::ranges::binary_search(positions, i)) next.push_back(std::move(manifests[i]));
    }
    MOLDAU_TRY(list, table.upload_list(snapshot, next));
    snapshot.manifest_list = std::move(list);
    return table.commit(iceberg::merge_request(table.metadata(), snapshot));
}

Result<> expire_snapshots(Table& table) {
    MOLDAU_CHECK(table.refresh());
    if (table.is_altered()) return {};
    const std::vector<iceberg::Snapshot> expired = iceberg::plan_expiry(table.metadata(), table.now());
    if (expired.empty()) return {};
    Result<> committed = table.commit(iceberg::expiry_request(table.metadata(), expired));
    // Only the table shows what has expired, also after a lost response.
    if (!committed && (!is_transient(committed.error()) || !table.refresh())) return committed;
    if (table.is_altered()) return committed;
    for (const iceberg::Snapshot& snapshot : expired)
        if (!table.metadata().snapshots.contains(snapshot.id) && iceberg::is_own_file(snapshot.manifest_list))
            MOLDAU_CHECK(table.files().remove(snapshot.manifest_list));
    return committed;
}

}  // namespace

Result<> run_upkeep(Table& table, std::size_t manifests) {
    const bool may_merge = manifests >= iceberg::manifests_per_merge && !table.is_altered();
    Result<> merged = may_merge ? merge_manifests(table) : Result<>();
    Result<> expired = expire_snapshots(table);
    if (!merged && merged.error().code != Errc::exists)
        return std::unexpected(std::move(merged).error().within("merging manifests"));
    if (!expired && expired.error().code != Errc::exists)
        return std::unexpected(std::move(expired).error().within("expiring snapshots"));
    return {};
}

}  // namespace moldau::lake
