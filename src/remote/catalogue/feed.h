#pragma once
// Follows `__remote_log_metadata`, with one task for each of its leaders, and records changes of segments in it. Owned
// by RemoteStorage; on the first shard.

#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include <moldau/backup/guarded_clock.h>
#include <moldau/client/records_reader.h>
#include <moldau/tiering/catalogue.h>

#include "catalogue/metadata_topic.h"

namespace moldau::remote {

/// The copies of a partition, for another shard.
struct CopiesSnapshot {
    std::shared_ptr<const tiering::Copies> copies{};  ///< null while the catalogue is loading
    std::uint64_t version = 0;                        ///< higher in a later one
};

class Feed {
 public:
    struct Ports {
        /// These partitions have other copies.
        std::function<void(const std::set<tiering::PartitionKey>&)> on_changes;
        /// A partition of the topic has been read to its end, or is read again.
        std::function<void()> on_loading;
    };

    /// Requires: the node has started.
    Feed(runtime::Shard& shard, node::Node& node, Ports ports)
        : shard_(shard), node_(node), ports_(std::move(ports)), topic_(shard, node) {}

    /// Follows the leaders of the current view. `is_needed`: the topic is created if it does not exist.
    void on_views(bool is_needed);

    CopiesSnapshot snapshot_of(const tiering::PartitionKey& partition);
    /// Returns false while the catalogue is loading.
    bool is_loaded(const tiering::PartitionKey& partition) const;
    bool is_loaded() const;
    /// Returns true on one broker of the cluster: the leader of the topic's first partition.
    bool leads_first_partition() const;
    /// Returns the loaded copies of a topic; with `only_led`, those whose records are in a partition that this broker
    /// leads.
    std::vector<tiering::SegmentPtr> segments_of(TopicId topic, bool only_led) const;
    /// Returns the topics of which a segment has ever been recorded. The set only grows.
    const std::set<TopicId>& recorded_topics() const { return recorded_topics_; }
    /// Returns the newest finished copy of each of up to `count` partitions whose topics are tiered.
    std::vector<tiering::SegmentPtr> newest_copies(std::size_t count) const;

    // Deletions, as far as the catalogue is loaded.

    /// Returns those of each partition of the topic; with `only_led`, of those that this broker leads. Valid until the
    /// caller suspends.
    std::vector<const tiering::Deletions*> deletions(bool only_led) const;
    /// Returns true if the copy was finished, and awaits its removal. Errors: would_block.
    Result<bool> is_retained(const tiering::RemoteSegment& segment) const;

    /// Returns the time for deletions: they are dated by the latest, and fall due by the earliest.
    backup::GuardedClock::Reading read_clock();

    /// Returns the id that identifies the cluster and its generation in the store.
    TopicId owner() const;

    /// Commits a change, and returns the copies once they show it or its rejection. Errors: would_block; the record
    /// may then be committed later.
    runtime::Task<Result<CopiesSnapshot>> record(tiering::SegmentPtr segment, tiering::SegmentState state);
    /// Commits the same change of many segments, in batches, and waits until it is read back. After an error a part of
    /// them may be committed.
    runtime::Task<Result<>> record_all(std::vector<tiering::SegmentPtr> segments, tiering::SegmentState state);

    runtime::Task<void> close();

 private:
    /// One partition of the topic.
    struct Part {
        tiering::Catalogue catalogue{};
        Offset position = no_offset;  ///< of the next record; no_offset until the log start is known
        Offset loaded_at = no_offset;

        bool is_loaded() const { return position != no_offset && position >= loaded_at; }
    };

    std::vector<const tiering::Catalogue*> loaded_catalogues(bool only_led) const;
    std::size_t part_of(const tiering::PartitionKey& partition) const;
    /// Returns the topic, or null if it is not the one that `parts_` describe.
    metadata::TopicPtr current_topic() const;
    runtime::Task<void> create_topic(runtime::Gate::Hold hold);
    runtime::Task<void> follow(NodeId leader, runtime::Gate::Hold hold);
    runtime::Task<void> find_bounds(metadata::TopicPtr topic, NodeId leader, std::vector<PartitionIndex> partitions);
    /// Returns false after an error.
    runtime::Task<bool> poll(metadata::TopicPtr topic, NodeId leader, MetadataTopic::Offsets positions);
    bool take(const MetadataTopic::Fetched& fetched);

    runtime::Shard& shard_;
    node::Node& node_;
    const Ports ports_;
    MetadataTopic topic_;
    backup::GuardedClock clock_;
    client::RecordsReader reader_;
    TopicId topic_id_{};
    std::vector<Part> parts_;
    std::set<TopicId> recorded_topics_;
    std::set<NodeId> followed_;
    std::uint64_t version_ = 0;
    bool is_needed_ = false;
    bool is_creating_ = false;
    bool is_closed_ = false;
    runtime::Signal advanced_{shard_};
    runtime::Signal closed_{shard_};
    runtime::Gate tasks_{shard_};
};

}  // namespace moldau::remote
