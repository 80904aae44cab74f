#pragma once
// A streams group (KIP-1071): a topology, members, the assignment of tasks that the group moves to (the target), and
// how far each member has come. Lives with its machine. All but SoftState changes by replay alone.

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include <moldau/base/find_value.h>

#include "../group_kind.h"
#include "layout.h"
#include "tasks.h"
#include "topology.h"

namespace moldau::coordinator::streams {

/// Member epochs that stand for something else.
inline constexpr std::int32_t join_epoch = 0;
inline constexpr std::int32_t static_leave_epoch = -2;  ///< a static member is away and keeps its tasks

using TextMap = std::map<std::string, std::string, std::less<>>;

/// Where a process answers interactive queries.
struct UserEndpoint {
    std::string host;
    std::uint16_t port = 0;

    bool operator==(const UserEndpoint&) const = default;
};

/// The data that a member reports about itself.
struct MemberMetadata {
    std::optional<std::string> instance_id{};
    std::optional<std::string> rack_id{};
    std::string client_id{};
    std::string client_host{};
    std::int32_t rebalance_timeout_ms = -1;
    std::int32_t topology_epoch = -1;
    std::string process_id{};
    std::optional<UserEndpoint> endpoint{};
    TextMap client_tags{};

    bool operator==(const MemberMetadata&) const = default;
};

/// The numbers are those of the records.
enum class TaskState : std::int8_t {
    stable = 1,
    unrevoked_tasks = 2,   ///< the member still runs tasks that it has to give up
    unreleased_tasks = 3,  ///< tasks of its target still belong to others
    unknown = 127,         ///< written by a later version
};

/// How far a member has come on its way to the target.
struct Progress {
    std::int32_t epoch = join_epoch;
    std::int32_t previous_epoch = join_epoch;
    TaskState state = TaskState::stable;
    Tasks assigned{};
    Tasks revoking{};

    bool has_reached(std::int32_t target_epoch) const { return state == TaskState::stable && epoch == target_epoch; }
    bool operator==(const Progress&) const = default;
};

struct StreamsMember {
    MemberMetadata metadata{};
    Progress progress{};
};

/// A member that has a task, or has yet to give it up.
struct Holder {
    const StreamsMember* member;
    Role role;

    bool operator==(const Holder&) const = default;
};

/// The group's own record. The epoch rises when an input of the assignor changes.
struct GroupEpoch {
    std::int32_t epoch = 1;
    std::uint64_t metadata_hash = 0;
    std::int32_t validated_topology_epoch = -1;  ///< -1 while the topics do not fit the topology
    TextMap assignment_settings{};
    /// Apache Kafka's plugin for topology descriptions sets these two. They are kept for it.
    std::int32_t stored_description_epoch = -1;
    std::int32_t failed_description_epoch = -1;
};

/// A layout, and what it was computed from.
struct CachedLayout {
    std::shared_ptr<const Topology> topology;
    Offset metadata_offset = no_offset;
    std::uint64_t metadata_hash = 0;
    Layout layout{};
};

/// How far the local state of a member's tasks reaches, and where their changelogs end.
struct TaskOffsets {
    ByTask<Offset> positions;
    ByTask<Offset> ends;
};

/// State that a new coordinator does not inherit.
struct SoftState {
    CachedLayout cached;
    std::optional<std::string> shutdown_requester;                 ///< until the group is empty
    std::int32_t endpoint_epoch = 0;                               ///< rises when the partitions of an endpoint change
    std::map<std::string, TaskOffsets, std::less<>> task_offsets;  ///< by member
};

class StreamsGroup final : public ManagedGroup {
 public:
    static constexpr GroupType group_type = GroupType::streams;
    using Members = std::map<std::string, StreamsMember, std::less<>>;

    StreamsGroup() = default;
    StreamsGroup(const StreamsGroup&) = delete;
    StreamsGroup& operator=(const StreamsGroup&) = delete;

    const GroupEpoch& epoch() const { return epoch_; }
    /// Null if the record is missing, which only a write that failed halfway can cause.
    const std::shared_ptr<const Topology>& topology() const { return topology_; }
    /// The group's epoch for which the target was computed.
    std::int32_t target_epoch() const { return target_epoch_; }
    Timestamp target_computed_at() const { return target_computed_at_; }
    /// Returns null if the member has no target.
    const Tasks* target_of(std::string_view member_id) const { return find_value(targets_, member_id); }

    const Members& members() const { return members_; }
    /// Both return null if there is no such member.
    const StreamsMember* find(std::string_view member_id) const { return find_value(members_, member_id); }
    const std::string* find_static(std::string_view instance_id) const {
        return find_value(static_members_, instance_id);
    }
    std::span<const Holder> holders_of(std::string_view subtopology, PartitionIndex partition) const;

    SoftState& soft() { return soft_; }
    const SoftState& soft() const { return soft_; }

    GroupType type() const override { return group_type; }
    /// Returns "Empty", "NotReady", "Assigning", "Reconciling" or "Stable".
    std::string_view state_name() const override;
    std::size_t member_count() const override { return members_.size(); }
    bool is_empty() const override { return members_.empty(); }
    bool is_subscribed_to(std::string_view topic) const override;
    bool gives_way_to_classic() const override { return is_empty(); }
    void check_invariants(const Group& group, const Timers& timers) const override;

    // In streams_offsets.cpp.
    protocol::ErrorCode check_commit(const Group& group, const protocol::OffsetCommitRequest& request,
                                     std::int16_t version, const metadata::Image& image) const override;
    protocol::ErrorCode check_commit(const Group& group, const protocol::TxnOffsetCommitRequest& request,
                                     std::int16_t version, const metadata::Image& image) const override;
    protocol::ErrorCode check_fetch(const std::optional<protocol::Text>& member_id,
                                    std::int32_t member_epoch) const override;
    std::optional<Timestamp> retained_from(const CommittedOffset& offset) const override;

    // In membership.cpp.
    void on_loaded(Turn& turn, Group& group) override;
    void on_timer(Turn& turn, Group& group, const TimerKey& key) override;
    void on_write_failed(Turn& turn, const Group& group, const GroupRecordKey& key) override;
    void remove(Turn& turn, const Group& group) const override;

    // In streams_records.cpp.
    Result<> replay(const GroupRecordKey& key, ByteView value, Timestamp written_at) override;
    void replay_tombstone(const GroupRecordKey& key) override;

 private:
    void set_metadata(const std::string& member_id, MemberMetadata metadata);
    void set_progress(StreamsMember& member, Progress progress);
    void remove_member(const std::string& member_id);
    void forget_instance(const MemberMetadata& metadata, std::string_view member_id);

    GroupEpoch epoch_;
    Timestamp epoch_raised_at_ = no_timestamp;
    std::shared_ptr<const Topology> topology_;
    std::int32_t target_epoch_ = 1;
    Timestamp target_computed_at_{0};
    std::map<std::string, Tasks, std::less<>> targets_;
    Members members_;
    TextMap static_members_;               ///< instance to member id
    ByTask<std::vector<Holder>> holders_;  ///< point into members_
    SoftState soft_;
};

}  // namespace moldau::coordinator::streams
