#pragma once
// The remote segments that the records of `__remote_log_metadata` describe (docs/internals/formats/remote-segments.md).
// Pure.
//
//   state          may become
//   (unknown)      copy_started
//   copy_started   copy_finished, delete_started
//   copy_finished  delete_started
//   delete_started delete_finished, which forgets the segment
//
// Any other record is ignored, as in Apache Kafka: a former leader may write late.

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <moldau/base/bytes.h>
#include <moldau/base/result.h>
#include <moldau/storage/leader_epoch_cache.h>
#include <moldau/tiering/object_names.h>

namespace moldau::tiering {

enum class SegmentState : std::int8_t { copy_started, copy_finished, delete_started, delete_finished };

using PartitionKey = std::pair<TopicId, PartitionIndex>;

struct RemoteSegment {
    SegmentName name;
    SegmentState state = SegmentState::copy_started;
    std::uint64_t size_bytes = 0;
    Offset end{0};  ///< exclusive
    Timestamp max_timestamp = no_timestamp;
    std::vector<storage::EpochStart> epochs{};  ///< of its records from the log start at the time of the copy on
    bool may_have_aborts = true;
    // The plugin may record where it has put the objects, so that its settings can change.
    std::optional<std::string> recorded_prefix{};
    std::optional<std::string> recorded_stem{};
    // Both are set once its deletion has started.
    Timestamp deleted_at = no_timestamp;  ///< by the clock of the broker that has recorded it
    bool was_finished = false;

    PartitionKey partition() const { return {name.topic_id, name.partition}; }
    LeaderEpoch last_epoch() const { return epochs.empty() ? no_leader_epoch : epochs.back().epoch; }
    /// `prefix`: the one of the settings.
    std::string key_of(ObjectKind kind, const std::string& prefix) const;
};
using SegmentPtr = std::shared_ptr<const RemoteSegment>;

/// The segments of one partition whose deletion has not started, at one moment.
struct Copies {
    std::deque<SegmentPtr> segments{};  ///< by their first offsets
    Offset deleted_end{0};              ///< the highest end of a deleted finished copy that others did not replace

    /// Returns null for an unknown or deleted segment.
    SegmentPtr find(const SegmentName& name) const;
};

/// The segments whose deletion has started, and whose objects await their removal.
class Deletions {
 public:
    struct OldestFirst {
        bool operator()(const SegmentPtr& a, const SegmentPtr& b) const;
    };
    /// Of a topic's finished copies. It has at least one time.
    struct Times {
        std::string topic;
        std::multiset<Timestamp> deleted_at{};
    };

    /// Requires: its state is delete_started, and it is not here.
    void add(const SegmentPtr& segment);
    /// Requires: it is here.
    void remove(const SegmentPtr& segment);

    const std::set<SegmentPtr, OldestFirst>& segments() const { return segments_; }
    const std::map<TopicId, Times>& topics() const { return topics_; }
    /// Counts the records of the finished copies.
    std::uint64_t size_bytes() const { return size_bytes_; }
    /// Returns the oldest `count` of those whose delay has passed. Without a delay no clock matters.
    std::vector<SegmentPtr> due(Timestamp now, std::int64_t delay_ms, std::size_t count) const;

 private:
    std::set<SegmentPtr, OldestFirst> segments_;
    std::map<TopicId, Times> topics_;
    std::uint64_t size_bytes_ = 0;
};

class Catalogue {
 public:
    /// Takes the value of the next record, and returns the partition whose Copies it changes, if any. The order matters
    /// only within a partition of the topic. Errors: corrupt; unsupported for a type or version that Kafka 4.4 does not
    /// have. Nothing changes then.
    Result<std::optional<PartitionKey>> replay(ByteView value);

    /// By the segments' ids, with those that await their removal.
    const std::map<Uuid, SegmentPtr>& segments() const { return segments_; }
    /// Has every partition of which a segment has ever been recorded.
    const std::map<PartitionKey, Copies>& partitions() const { return partitions_; }
    const Deletions& deletions() const { return deletions_; }
    bool knows_topic(TopicId id) const;

 private:
    Result<std::optional<PartitionKey>> add(RemoteSegment segment, std::optional<ByteView> custom_metadata);
    Result<std::optional<PartitionKey>> change(Uuid id, SegmentState state, Timestamp time,
                                               std::optional<ByteView> custom_metadata);

    std::map<Uuid, SegmentPtr> segments_;
    std::map<PartitionKey, Copies> partitions_;
    Deletions deletions_;
};

/// Returns the id of the segment whose copy the record finishes; `nullopt` for any other value.
std::optional<Uuid> finished_segment(ByteView value);

/// Returns the value of the record that gives `segment` that state.
Bytes encode_change(const RemoteSegment& segment, SegmentState state, NodeId broker, Timestamp now);

/// Returns the four bytes whose murmur2 chooses the partition of `__remote_log_metadata`.
Bytes partitioning_key(const PartitionKey& partition);

}  // namespace moldau::tiering
