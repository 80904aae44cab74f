#pragma once
// Follows a partition of a compacted topic, to find the keys of saved tails that have got newer records there. Owned by
// the production of one partition's tails; on the session's shard.

#include <map>
#include <set>
#include <string>

#include <moldau/client/consumer.h>
#include <moldau/client/topic_partition.h>

namespace moldau::client {

class NewerKeys {
 public:
    /// `is_origin`: the tails were cut from this partition, so offsets tell which record is newer. Otherwise times do.
    NewerKeys(Session& session, TopicPartition partition, bool is_origin)
        : session_(session), partition_(std::move(partition)), is_origin_(is_origin) {}

    /// Both require: before begin(). The records of these producers are the tails' own, from an earlier run.
    void watch(ByteView key) { latest_.try_emplace(std::string(text_of(key))); }
    void ignore(ProducerId producer) { ignored_.insert(producer); }

    /// Reads the partition from the offset at which the first tail parted from it.
    runtime::Task<Outcome<>> begin(Offset divergence);
    /// Reads on to the high watermark.
    runtime::Task<Outcome<>> catch_up();
    Offset end() const { return next_; }

    /// `divergence`: of the record's own tail.
    bool has_newer(ByteView key, Offset divergence, Timestamp timestamp) const;
    /// Returns whether retention has removed records since the divergence.
    bool lacks_start() const { return lacks_start_; }
    /// Returns whether compaction has. A tombstone may have been among them.
    bool has_gaps() const { return has_gaps_; }

 private:
    struct Latest {
        Offset offset = no_offset;
        Timestamp timestamp = no_timestamp;
    };

    Outcome<> take(const FetchedPartition& page);

    Session& session_;
    const TopicPartition partition_;
    bool is_origin_;
    std::map<std::string, Latest, std::less<>> latest_;  ///< by the keys of the tails
    std::set<ProducerId> ignored_;
    RecordsReader reader_;
    Offset next_{0};
    bool lacks_start_ = false;
    bool has_gaps_ = false;
};

}  // namespace moldau::client
