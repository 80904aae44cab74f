#pragma once
// The model of the operator's scenario: each record that was sent, and since when it may be gone. It learns only from
// clients and from the operator's commands. Pure; all times are wall times.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <moldau/base/ids.h>

namespace moldau::sim {

inline constexpr Timestamp not_yet{INT64_MAX};
/// One writer owns each key, so the serial numbers of a key's records rise with their offsets.
inline constexpr unsigned ledger_keys = 16;

using Serial = std::uint64_t;
using TopicSettings = std::map<std::string, std::string>;

enum class Fate : std::uint8_t { aborted_or_open, unknown, committed };

struct Entry {
    unsigned key = 0;
    std::optional<std::string> value{};
    Timestamp timestamp{0};
    std::uint64_t transaction = 0;  ///< 0: none. They follow each other
    Fate fate = Fate::committed;
    Offset offset = no_offset;
    Timestamp stored_at = not_yet;      ///< it was acknowledged or read
    Timestamp committed_at = not_yet;   ///< its transaction's commit was acknowledged
    Timestamp doomed_at = not_yet;      ///< a command or retention may delete it
    Timestamp superseded_at = not_yet;  ///< compaction may remove it
    Timestamp replaced_at = not_yet;    ///< an unclean election may give its offset to another record
    Timestamp released_at = not_yet;    ///< the operator has given up its copies in the store
    bool is_backed_up = false;          ///< a complete backup has had its offset

    bool is_certain() const { return stored_at != not_yet; }
    bool must_exist_at(Timestamp time) const { return is_certain() && doomed_at > time && superseded_at > time; }
    void store(Offset at, Timestamp now);
};

struct GroupCommit {
    Offset offset;
    Timestamp sent_at;
    Timestamp acknowledged_at = not_yet;
};

struct SeenRecord {
    Offset offset;
    std::string key;
    std::optional<std::string> value;
    Timestamp timestamp;
    bool is_committed = false;
};
using SeenRecords = std::map<Serial, SeenRecord>;

struct PartitionLedger {
    std::map<Serial, Entry> entries{};
    std::vector<GroupCommit> commits{};
    std::vector<Timestamp> unclean_elections{};

    void doom_below(Offset end, Timestamp since);
    /// Returns the end of the records that were stored before `time` and may not be deleted.
    Offset required_end(Timestamp time) const;
    /// Returns what is wrong with a reading that began at `began`; an empty text if nothing is. Learns the offsets of
    /// unacknowledged records.
    std::string judge(const SeenRecords& seen, Timestamp began, Timestamp now);
};

struct TopicLedger {
    std::string name;
    TopicId id;
    std::vector<PartitionLedger> partitions{};
    TopicSettings settings{};
    std::optional<TopicSettings> wanted{};  ///< by a command that some brokers may have applied
    bool takes_transactions = true;
    bool was_tiered = false;
    Timestamp changed_at = not_yet;  ///< all brokers have known its settings and partitions since then
    Timestamp deleted_at = not_yet;
    Timestamp aged_at{0};
    unsigned requests = 0;  ///< of writers, in flight

    PartitionLedger& partition(std::int32_t index) { return partitions.at(static_cast<std::size_t>(index)); }
    const PartitionLedger& partition(std::int32_t index) const {
        return partitions.at(static_cast<std::size_t>(index));
    }
    bool exists() const { return deleted_at == not_yet; }
    bool has(const std::string& key, std::string_view value) const;
    /// Marks the records that its settings may have removed since the last call.
    void age(Timestamp now);
    /// Lets the store remove the copies of all present records, after the delay.
    void release(Timestamp since);
};

struct Ledger {
    std::map<TopicId, TopicLedger> topics{};
    bool backs_up_by_default = false;
    std::int64_t delay_ms = 0;  ///< during a change, the lower one
    Timestamp delay_changed_at{0};
    Timestamp lapsed_before{0};         ///< the delay has passed for deletions up to this time
    Timestamp lapsed_before_change{0};  ///< the same at `delay_changed_at`

    void age(Timestamp now);
    /// Returns true if the store must still have the record, provided that it has had it.
    bool protects(const Entry& entry) const { return std::min(entry.doomed_at, entry.released_at) > lapsed_before; }
    bool backs_up(const TopicLedger& topic) const;
    /// Returns null if no existing topic has this name.
    TopicLedger* find(const std::string& name);
};

std::string key_text(unsigned key);

}  // namespace moldau::sim
