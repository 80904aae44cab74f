#pragma once
// Reads the manifests and the backups in a store. All calls wait for it.

#include <functional>
#include <vector>

#include <moldau/tiering/backup.h>
#include <moldau/tiering/manifest.h>

#include "store.h"

namespace moldau::cli {

/// Calls `work` for each index below `count`, on several threads, until one call fails.
Result<> for_each_at_once(std::size_t count, const std::function<Result<>(std::size_t)>& work);

/// Returns the manifests in the order of `segments`, or why each cannot be used. Fails as a whole once the store does.
Result<std::vector<Result<tiering::Manifest>>> read_manifests(const RemoteStore& store, const StoredSegments& segments);

/// Returns them by owner and time.
Result<std::vector<tiering::BackupName>> list_backups(const RemoteStore& store);
Result<tiering::Backup> read_backup(const RemoteStore& store, const tiering::BackupName& name);
/// Returns "<owner>/<time>", as --backup takes it.
std::string backup_text(const tiering::BackupName& name);

}  // namespace moldau::cli
