#pragma once
// Reads dead letters, and the records that they stand for. On the command's shard.

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <moldau/client/session.h>
#include <moldau/client/topic_partition.h>

namespace moldau::cli {

struct RecordContent {
    std::optional<Bytes> key{};
    std::optional<Bytes> value{};
    std::vector<std::pair<std::string, std::optional<Bytes>>> headers{};
};

/// The key and value that each letter has, by the offset of its record.
using PartitionLetters = std::map<Offset, RecordContent>;

struct Letters {
    std::map<TopicPartition, PartitionLetters> by_source{};
    Offset next{};  ///< in the dead-letter topic
};

/// Reads the next letters of `group` in [from, end), about one megabyte. Other records are skipped.
runtime::Task<Outcome<Letters>> read_letters(Session& session, TopicPartition partition, Offset from, Offset end,
                                             std::string group);

/// Takes the first letters out of `letters`, at least one, and returns the content to send for each: the original
/// record with its headers; the letter's copy if the original is gone; nullopt without either.
runtime::Task<Outcome<std::vector<std::optional<RecordContent>>>> take_originals(Session& session,
                                                                                 TopicPartition source,
                                                                                 PartitionLetters& letters);

}  // namespace moldau::cli
