#pragma once
// A backup of topics, settings, group offsets and schemas, and where its records are
// (docs/internals/formats/backups.md). Pure.

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include <moldau/backup/names.h>
#include <moldau/base/result.h>
#include <moldau/metadata/topic_name.h>
#include <moldau/registry/merge.h>
#include <moldau/storage/leader_epoch_cache.h>

namespace moldau::backup {

inline constexpr std::size_t max_backup_bytes = 256 << 20;

/// Consecutive batches of one partition in a pack. The first ones may be below `start`, and then do not count.
struct Extent {
    Offset start;
    Offset end;  ///< exclusive
    LeaderEpoch last_epoch = no_leader_epoch;
    Timestamp max_timestamp = no_timestamp;
    PackName pack{};
    std::uint64_t position = 0;
    std::uint64_t size_bytes = 0;
    std::uint32_t crc = 0;
    bool operator==(const Extent&) const = default;
};

/// Identifies a batch that compaction has not rewritten.
struct LastBatch {
    Offset end;
    std::uint32_t crc = 0;
    bool operator==(const LastBatch&) const = default;
};

/// The records that a backup promises for a partition: remote segments first, then extents.
struct PartitionBackup {
    Offset start{0};
    Offset copied_end{0};                             ///< of the remote segments; `start` if there are none
    LeaderEpoch copied_epoch = no_leader_epoch;       ///< of their last record
    std::vector<Extent> extents{};                    ///< without gaps; the first one holds `copied_end`
    std::int32_t truncations = 0;                     ///< how often the log has lost records that were backed up
    bool is_lagging = false;                          ///< the extents lack committed records
    std::vector<storage::EpochStart> later_epochs{};  ///< of a tiered log, those that begin at `copied_end` or later
    std::optional<Offset> seen_end{};                 ///< the high watermark, if the topic has no extents
    std::optional<LastBatch> last_batch{};            ///< counts only while the extents end with it

    Offset end() const { return extents.empty() ? copied_end : extents.back().end; }
    /// Returns `last_batch` if the records end with it.
    std::optional<LastBatch> final_batch() const {
        return last_batch && last_batch->end == end() ? last_batch : std::nullopt;
    }
    bool operator==(const PartitionBackup&) const = default;
};

/// Deleted records of a topic that the store still has.
struct Deletion {
    std::string topic;
    Timestamp until;  ///< then the store begins to lose them; for a deleted topic, those that it had last
    bool operator==(const Deletion&) const = default;
};

/// Records that the cluster no longer has, although nobody has deleted them.
struct LostRecords {
    std::string topic;
    TopicId id;
    Timestamp backup;  ///< that has them
    auto operator<=>(const LostRecords&) const = default;
};

using PackSizes = std::map<PackName, std::uint64_t>;

/// The process that has written a backup. Only a broker of Moldau 0.6 reads the first three members.
struct WriterStamp {
    NodeId broker = no_node;
    Uuid incarnation{};
    Offset metadata_offset{0};
    std::string address{};        ///< host:port
    std::int64_t renewal_ms = 0;  ///< it writes the next backup within this time, also if nothing changes; 0: unknown
    std::int64_t sequence = 0;    ///< the backup's id, as in metadata::backup_sequence; 0: none
    bool operator==(const WriterStamp&) const = default;
};

/// Up to Moldau 0.6, a cluster went on under the same owner after its disks were put back. This is read, not written.
struct ReplacedHistory {
    Timestamp until = no_timestamp;        ///< earlier backups are of a replaced history
    std::map<Uuid, Timestamp> segments{};  ///< those that replaced histories have copied, with their own `until`
    bool operator==(const ReplacedHistory&) const = default;
};

struct Backup {
    using Offsets = std::map<std::int32_t, Offset>;  ///< by partition
    using Partitions = std::map<std::int32_t, PartitionBackup>;
    struct Topic {
        TopicId id;
        bool holds_records = false;  ///< moldau.remote.backup.records
        Partitions partitions{};     ///< none if the store has no records of it
        std::string origin{};        ///< of a restored topic: its backup
        TopicId source_id{};         ///< likewise: its id there
        bool operator==(const Topic&) const = default;
    };
    struct Group {
        bool is_share = false;
        std::map<std::string, Offsets> offsets{};                                ///< by topic
        std::map<std::pair<std::string, std::int32_t>, std::string> metadata{};  ///< of the offsets; none is empty
        bool operator==(const Group&) const = default;
    };
    using SchemaRecord = registry::TopicRecord;

    std::string cluster_id{};
    std::string declaration{};  ///< as `moldau export` writes it, without schemas
    std::map<std::string, Topic> topics{};
    std::map<std::string, Group> groups{};
    std::vector<SchemaRecord> schemas{};  ///< the last record of each key in `_schemas`, in their order
    PackSizes packs{};                    ///< those of the extents
    std::map<TopicId, Deletion> deletions{};
    std::vector<std::string> defects{};  ///< other reasons than lagging partitions why it is incomplete
    bool names_ends = true;              ///< false in version 1, which does not say where remote segments end
    std::map<std::string, std::string> unfinished{};  ///< topics that are being restored, and from which backup
    std::vector<std::string> left_out{};              ///< names the first entries that were too large
    std::int64_t left_out_count = 0;
    std::optional<WriterStamp> writer{};
    /// `__remote_log_metadata`, whose records name the backup's remote segments. Empty if no topic has been tiered.
    /// `nullopt`: the backup has no such list, and a restore considers all segments in the store.
    std::optional<Partitions> catalogue{};
    ReplacedHistory replaced{};
    std::set<LostRecords> lost_records{};
    /// The values of metadata::effective_topic_keys for a topic that sets none. Empty in the backups of Moldau 0.6.
    std::map<std::string, std::string> topic_defaults{};

    /// Calls `visit` with the topic's name, the index and the partition, also for those of the catalogue.
    void for_each_partition(this auto& self, const auto& visit) {
        for (auto& [name, topic] : self.topics)
            for (auto& [index, partition] : topic.partitions) visit(name, index, partition);
        if (self.catalogue)
            for (auto& [index, partition] : *self.catalogue) visit(metadata::remote_metadata_topic, index, partition);
    }
    /// Returns "orders-0" and so on.
    std::vector<std::string> lagging_partitions() const;
    bool is_complete() const { return defects.empty() && unfinished.empty() && lagging_partitions().empty(); }
    /// Returns why it is incomplete, in one line.
    std::string describe_lack() const;
    /// Returns an empty text if no entry was left out.
    std::string describe_left_out() const;
    bool operator==(const Backup&) const = default;
};

/// Requires: `packs` has the pack of each extent.
std::string write_backup(const Backup& backup);
/// These return the share of one entry in that text.
std::size_t written_bytes_of(const std::string& id, const Backup::Group& group);
std::size_t written_bytes_of(const Backup::SchemaRecord& record);
/// Errors: corrupt; unsupported for a later version.
Result<Backup> parse_backup(std::string_view text);

}  // namespace moldau::backup
