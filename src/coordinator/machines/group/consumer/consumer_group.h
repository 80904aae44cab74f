#pragma once
// A group of the consumer protocol (KIP-848): members with their subscriptions, the assignment that the group moves to
// (the target), and how far each member has come. Hard state: it changes by replay alone. Lives with its machine.

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <moldau/base/bytes.h>
#include <moldau/base/find_value.h>
#include <moldau/base/ids.h>

#include "../assignors/assignors.h"
#include "../classic/classic_group.h"
#include "../group_kind.h"

namespace moldau::coordinator {

struct AssignedPartition {
    PartitionIndex index;
    std::int32_t epoch = 0;  ///< the member's when it was given the partition

    bool operator==(const AssignedPartition&) const = default;
};
/// Sorted, each once; no topic without partitions.
using AssignedByTopic = std::map<TopicId, std::vector<AssignedPartition>>;

/// Null if the partition is not in it.
const AssignedPartition* find_partition(const AssignedByTopic& assigned, const TopicId& topic, PartitionIndex index);

/// A member's session timeout and offers, while it speaks the classic protocol.
struct ClassicMembership {
    std::int32_t session_timeout_ms = 0;
    std::vector<MemberProtocol> offers{};

    bool operator==(const ClassicMembership&) const = default;
};

/// What a member says of itself.
struct Subscription {
    std::optional<std::string> instance_id{};
    std::optional<std::string> rack_id{};
    std::string client_id{};
    std::string client_host{};
    std::vector<std::string> topics{};  ///< sorted, each once
    std::string regex{};                ///< empty: none
    std::int32_t rebalance_timeout_ms = -1;
    std::optional<std::string> assignor{};
    std::optional<ClassicMembership> classic{};

    bool operator==(const Subscription&) const = default;
};

/// The numbers stand in records.
enum class MemberState : std::int8_t {
    stable = 0,
    unrevoked_partitions = 1,   ///< it still owns partitions that it has to give up
    unreleased_partitions = 2,  ///< partitions of its target still belong to others
    unknown = 127,              ///< written by a later version
};

/// Member epochs that stand for something else.
inline constexpr std::int32_t joining_epoch = 0;
inline constexpr std::int32_t leaving_epoch = -1;
inline constexpr std::int32_t static_leaving_epoch = -2;  ///< a static member is away and keeps its partitions

/// How far a member has come on its way to the target.
struct MemberProgress {
    std::int32_t epoch = joining_epoch;
    std::int32_t previous_epoch = -1;
    MemberState state = MemberState::stable;
    AssignedByTopic assigned{};
    AssignedByTopic revoking{};  ///< it must give them up first

    bool has_reached(std::int32_t target_epoch) const { return state == MemberState::stable && epoch == target_epoch; }
    bool operator==(const MemberProgress&) const = default;
};

/// Returns the partitions that the member may be reading: those assigned to it, and those that it has yet to give up.
Assignment held_partitions(const MemberProgress& progress);

struct ConsumerMember {
    Subscription subscription{};
    MemberProgress progress{};

    bool is_classic() const { return subscription.classic.has_value(); }
};

/// The topics that a regular expression stands for.
struct ResolvedRegex {
    std::set<std::string, std::less<>> topics{};
    std::int64_t image_version = 0;
    Timestamp resolved_at = no_timestamp;
};

class ConsumerGroup final : public ManagedGroup {
 public:
    static constexpr GroupType group_type = GroupType::consumer;
    using Members = std::map<std::string, ConsumerMember, std::less<>>;
    using Targets = std::map<std::string, SharedAssignment, std::less<>>;
    using Regexes = std::map<std::string, ResolvedRegex, std::less<>>;

    /// Rises when members, subscriptions or topics change.
    std::int32_t epoch() const { return epoch_; }
    /// When the last member left, which raised the epoch. no_timestamp while the group has members.
    Timestamp empty_since() const { return is_empty() ? epoch_raised_at_ : no_timestamp; }
    std::uint64_t metadata_hash() const { return metadata_hash_; }
    /// The group's epoch for which the target was computed.
    std::int32_t target_epoch() const { return target_epoch_; }
    Timestamp target_computed_at() const { return target_computed_at_; }
    const Targets& targets() const { return targets_; }
    /// Null if the member has none.
    SharedAssignment target_of(std::string_view member_id) const;

    const Members& members() const { return members_; }
    /// Null if there is none.
    const ConsumerMember* find(std::string_view member_id) const { return find_value(members_, member_id); }
    const std::string* find_static(std::string_view instance_id) const {
        return find_value(static_members_, instance_id);
    }
    bool is_empty() const override { return members_.empty(); }
    /// Whether any member has the partition, or still has to give it up.
    bool is_held(const TopicId& topic, PartitionIndex index) const { return holders_.contains({topic, index}); }

    const Regexes& regexes() const { return regexes_; }
    bool is_subscribed_to(std::string_view topic) const override;
    /// A record of Apache Kafka 4.0 and before, which is deleted at the next change.
    bool has_partition_metadata() const { return has_partition_metadata_; }

    /// As Kafka's tools name it: "Empty", "Assigning", "Reconciling" or "Stable".
    std::string_view state_name() const override;

    // The rest of ManagedGroup, in consumer_kind.cpp.

    GroupType type() const override { return group_type; }
    std::size_t member_count() const override { return members_.size(); }
    protocol::ErrorCode check_commit(const Group& group, const protocol::OffsetCommitRequest& request,
                                     std::int16_t version, const metadata::Image& image) const override;
    protocol::ErrorCode check_commit(const Group& group, const protocol::TxnOffsetCommitRequest& request,
                                     std::int16_t version, const metadata::Image& image) const override;
    /// Whether a member with this epoch may learn offsets. Without both, anybody may.
    protocol::ErrorCode check_fetch(const std::optional<protocol::Text>& member_id, std::int32_t epoch) const override;
    std::optional<Timestamp> retained_from(const CommittedOffset& offset) const override;
    void on_loaded(Turn& turn, Group& group) override;
    void on_timer(Turn& turn, Group& group, const TimerKey& key) override;
    void remove(Turn& turn, const Group& group) const override;
    void check_invariants(const Group& group, const Timers& timers) const override;
    Result<> replay(const GroupRecordKey& key, ByteView value, Timestamp written_at) override;
    void replay_tombstone(const GroupRecordKey& key) override;
    void on_write_failed(Turn& turn, const Group& group, const GroupRecordKey& key) override;
    bool gives_way_to_classic() const override { return is_empty(); }

    // Replay.

    void set_epoch(std::int32_t epoch, std::uint64_t metadata_hash, Timestamp raised_at);
    void set_target_epoch(std::int32_t epoch, Timestamp computed_at);
    void set_target(std::string_view member_id, SharedAssignment target);
    void set_subscription(std::string_view member_id, Subscription subscription);
    void set_progress(std::string_view member_id, MemberProgress progress);
    void remove_member(std::string_view member_id);

    /// Soft state: the metadata offset up to which changes of topics are known.
    Offset checked_metadata = no_offset;
    /// The same for expressions, and when they were last resolved.
    Offset resolved_metadata = no_offset;
    std::int64_t resolved_at_ms = 0;

 private:
    /// Unless another member has taken it over.
    void forget_instance(const Subscription& subscription, std::string_view member_id);
    void hold(const AssignedByTopic& partitions);
    void release(const AssignedByTopic& partitions);

    std::int32_t epoch_ = 1;
    Timestamp epoch_raised_at_ = no_timestamp;
    std::uint64_t metadata_hash_ = 0;
    std::int32_t target_epoch_ = 1;
    Timestamp target_computed_at_{0};
    Members members_;
    Targets targets_;
    std::map<std::string, std::string, std::less<>> static_members_;  ///< instance to member id
    Regexes regexes_;
    bool has_partition_metadata_ = false;
    /// How many members hold a partition. More than one can do so only while a log is read that is being compacted.
    std::map<std::pair<TopicId, PartitionIndex>, std::size_t> holders_;
};

}  // namespace moldau::coordinator
