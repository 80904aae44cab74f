#pragma once
// Reads dead letters, and the records that they stand for. On the command's shard.

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <moldau/client/outage.h>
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

/// Adds the next letters of `group` in [letters.next, end), about one megabyte. Other records are skipped.
runtime::Task<Outcome<>> read_letters(Session& session, TopicPartition partition, Offset end, std::string group,
                                      Letters& letters);

/// Takes the first letters out of `letters`, at least one, and returns the content to send for each: the original
/// record with its headers; the letter's copy if the original is gone; nullopt without either.
runtime::Task<Outcome<std::vector<std::optional<RecordContent>>>> take_originals(Session& session,
                                                                                 TopicPartition source,
                                                                                 PartitionLetters& letters);

/// Covers the key and the value, because a letter's copy lacks the headers of its original.
std::size_t hash_of(const RecordContent& content);

struct SentRecords {
    bool is_complete = true;  ///< false: retention or compaction may have removed some
    std::multiset<std::size_t> hashes{};
    std::int32_t next_sequence = 0;  ///< of the last producer
};

/// Returns the records that `producers` have appended to `partition` from offset `from` on.
runtime::Task<Outcome<SentRecords>> find_sent(Session& session, TopicPartition partition, Offset from,
                                              std::vector<ProducerId> producers, Outage& outage);

}  // namespace moldau::cli
