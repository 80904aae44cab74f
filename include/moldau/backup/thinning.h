#pragma once
// Which backups and packs of a cluster stay in the store (ADR 0023). Pure.
//
// A backup is protected until the delay of deletions has passed since its successor was written. The newest backup and
// the newest complete one are always protected. Only protected backups keep their packs.

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include <moldau/backup/format.h>

namespace moldau::backup {

/// The remote segments of a topic that await their removal, or their deletion after that of the topic.
struct DeletedSegments {
    std::string topic;
    std::set<Timestamp> times{};              ///< of the deletions so far
    std::map<std::int32_t, Offset> starts{};  ///< of the first segment, by partition
};
using DeletedSegmentsByTopic = std::map<TopicId, DeletedSegments>;

class BackupSeries {
 public:
    /// Takes the times of the backups in the store, and forgets the others.
    void take_listing(const std::set<Timestamp>& times);
    /// `backup`: null if it cannot be read.
    void add(Timestamp time, const Backup* backup);

    /// Returns the newest backup that must be read and added before the calls below; `nullopt` if there is none.
    std::optional<Timestamp> next_to_read(Timestamp now, std::int64_t delay_ms) const;

    /// Forgets the backups that the store no longer needs, and returns their times.
    std::vector<Timestamp> thin(Timestamp now, std::int64_t delay_ms);
    /// Returns the packs of the protected backups; `nullopt` if one of them cannot be read.
    std::optional<std::set<PackName>> needed_packs(Timestamp now, std::int64_t delay_ms) const;
    /// Returns the topics that have records in the extents of protected backups which `next` lacks.
    /// Requires: `next` has its `lost_records`.
    std::map<TopicId, Deletion> find_deletions(const Backup& next, Timestamp now, std::int64_t delay_ms) const;
    /// Returns the deletions that `next` names, of extents and of segments. `segments`: `nullopt` while they are not
    /// known. `earlier`: the deletions of the last backup.
    std::map<TopicId, Deletion> name_deletions(const Backup& next,
                                               const std::optional<DeletedSegmentsByTopic>& segments,
                                               const std::map<TopicId, Deletion>& earlier, Timestamp now,
                                               std::int64_t delay_ms) const;
    /// Returns the protected backups after which a topic may have lost records, or the registry schemas. Leaves out a
    /// topic that was restored from that backup, as long as `next` has all its restored records.
    std::set<LostRecords> find_lost_records(const Backup& next, Timestamp now, std::int64_t delay_ms) const;

    std::optional<Timestamp> newest() const;
    /// Counts only the backups that were read.
    std::optional<Timestamp> newest_complete() const;
    bool contains(Timestamp time) const { return entries_.contains(time); }

 private:
    struct Span {
        Offset start{0};
        Offset end{0};
        std::int32_t truncations = 0;
        bool has_extents = false;
        bool has_segments = false;
        std::optional<LastBatch> last_batch{};  ///< PartitionBackup::final_batch()
    };
    struct TopicSpans {
        std::string name;
        std::map<std::int32_t, Span> partitions{};
    };
    /// The checksums of a record of `_schemas`.
    struct SchemaDigest {
        std::uint32_t key = 0;
        std::uint32_t value = 0;  ///< 0 for a tombstone
        auto operator<=>(const SchemaDigest&) const = default;
    };
    struct Summary {
        bool is_readable = false;
        bool is_complete = false;
        std::uint32_t declaration_crc = 0;
        std::set<PackName> packs{};
        std::map<TopicId, TopicSpans> topics{};
        TopicId schemas_topic{};
        std::vector<SchemaDigest> schemas{};  ///< sorted

        /// Returns an empty span for an unknown partition.
        Span span_of(TopicId topic, std::int32_t index) const;
        /// Returns whether `topic` has all offsets of `source`.
        bool covers(TopicId topic, const TopicSpans& source) const;
    };
    using Entries = std::map<Timestamp, std::optional<Summary>>;  ///< `nullopt`: not read

    static Summary summary_of(const Backup& backup);
    /// Returns true if `middle` is the last backup before a change that may have been a mistake.
    static bool precedes_loss(const Summary& before, const Summary& middle, const Summary& after);
    /// Returns true if the topic may have lost records between the backup `before` and its successor `after`.
    /// `present`: the newest one.
    static bool has_lost(TopicId topic, const Summary& before, const Summary& after, const Summary& present);
    /// Returns true if `before` has a schema that its successor `after` and `present` lack, and nobody has deleted it.
    static bool has_lost_schemas(const Summary& before, const Summary& after, const Summary& present);
    /// Returns the newest complete backup from `first` to `last` that has the same records of the topic as `last`;
    /// `last` if there is none.
    static Timestamp prefer_complete(TopicId topic, Entries::const_iterator first, Entries::const_iterator last);
    /// Returns the time of the newest backup that is known to have the topic; `no_timestamp` if there is none.
    Timestamp last_with(TopicId topic) const;
    /// Returns true if that backup names remote segments of the topic.
    bool had_segments(TopicId topic) const;
    /// Returns true if the first of them are no longer among `left`.
    bool lacks_segments(TopicId topic, const DeletedSegments& left) const;
    /// Returns the oldest backup whose successor is younger than the delay, or the newest one.
    Entries::const_iterator first_recent(Timestamp now, std::int64_t delay_ms) const;
    /// Returns the times of the protected backups, as far as they are known, the newest first.
    std::vector<Timestamp> protected_times(Timestamp now, std::int64_t delay_ms) const;

    Entries entries_;
};

}  // namespace moldau::backup
