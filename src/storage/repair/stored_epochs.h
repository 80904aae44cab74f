#pragma once
// Reads the leader epochs of a log that is not open.

#include <moldau/storage/log.h>

namespace moldau::storage {

/// Returns no epochs if the file is missing.
inline Result<LeaderEpochCache> read_stored_epochs(const LogOptions& options) {
    const std::string path = runtime::join_path(options.directory, LeaderEpochCache::file_name);
    const Result<Bytes> content = runtime::read_whole(options.disk, path);
    if (!content && content.error().code == Errc::not_found) return LeaderEpochCache();
    Result<LeaderEpochCache> epochs =
        content ? LeaderEpochCache::decode(text_of(*content)) : std::unexpected(content.error());
    if (!epochs) return std::unexpected(std::move(epochs).error().within(path));
    return epochs;
}

}  // namespace moldau::storage
