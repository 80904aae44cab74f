#pragma once
// Creates the files of many empty logs with shared syncs. Waits for the device.

#include <span>
#include <string>

#include <moldau/base/ids.h>
#include <moldau/base/result.h>
#include <moldau/runtime/disk.h>
#include <moldau/storage/journal_format.h>

namespace moldau::storage {

struct NewPartition {
    std::string directory;
    TopicId topic_id;
    JournalToken token = JournalToken::none;  ///< for its marker, so that the first flush can use the journal
    bool is_prepared = false;                 ///< result: all its files are durable (LogOptions::prepared_token)
};

/// Creates those directories below `root` that are missing, each with `partition.metadata`, an empty segment and a
/// marker. Opening a log completes whatever a shortage leaves undone here. Errors: of a sync.
Result<> prepare_partitions(runtime::Disk& disk, const std::string& root, std::span<NewPartition> partitions);

/// Returns false only for a log that has never had a record.
bool has_records(runtime::Disk& disk, const std::string& directory);

}  // namespace moldau::storage
