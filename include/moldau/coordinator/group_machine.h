#pragma once
// The machine of a partition of __consumer_offsets: groups, their members and their committed offsets. Pure.

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include <moldau/base/result.h>
#include <moldau/coordinator/group_status.h>
#include <moldau/coordinator/machine.h>
#include <moldau/coordinator/share_group_requests.h>
#include <moldau/protocol/messages/consumer_group_describe.h>
#include <moldau/protocol/messages/consumer_group_heartbeat.h>
#include <moldau/protocol/messages/create_topics.h>
#include <moldau/protocol/messages/delete_groups.h>
#include <moldau/protocol/messages/describe_groups.h>
#include <moldau/protocol/messages/heartbeat.h>
#include <moldau/protocol/messages/join_group.h>
#include <moldau/protocol/messages/leave_group.h>
#include <moldau/protocol/messages/list_groups.h>
#include <moldau/protocol/messages/offset_commit.h>
#include <moldau/protocol/messages/offset_delete.h>
#include <moldau/protocol/messages/offset_fetch.h>
#include <moldau/protocol/messages/streams_group_describe.h>
#include <moldau/protocol/messages/streams_group_heartbeat.h>
#include <moldau/protocol/messages/sync_group.h>
#include <moldau/protocol/messages/txn_offset_commit.h>
#include <moldau/protocol/record.h>

namespace moldau::coordinator {

enum class GroupType : std::uint8_t { classic, consumer, share, streams };
inline constexpr std::array all_group_types = {GroupType::classic, GroupType::consumer, GroupType::share,
                                               GroupType::streams};
/// Returns the name that ListGroups reports.
std::string_view name_of(GroupType type);

/// A setting of groups: the broker's value, and the bounds of a group's own.
struct IntervalOptions {
    std::int32_t default_ms;
    std::int32_t min_ms;
    std::int32_t max_ms;
};

/// server.properties' `group.share.…`, as far as they concern members.
struct ShareGroupOptions {
    std::int32_t max_size = 200;
    IntervalOptions session_timeout{45'000, 45'000, 60'000};
    IntervalOptions heartbeat_interval{5'000, 5'000, 15'000};
    IntervalOptions assignment_interval{1'000, 0, 15'000};  ///< least pause between two assignments
    NodeId broker = no_node;  ///< this broker, whose settings in the metadata take precedence
};

/// server.properties' `group.consumer.…`.
struct ConsumerGroupOptions {
    bool is_enabled = true;  ///< group.coordinator.rebalance.protocols names them
    std::int32_t max_size = INT32_MAX;
    IntervalOptions session_timeout{45'000, 45'000, 60'000};
    IntervalOptions heartbeat_interval{5'000, 5'000, 15'000};
    IntervalOptions assignment_interval{1'000, 0, 15'000};   ///< least pause between two assignments
    std::vector<std::string> assignors{"uniform", "range"};  ///< the first is the default
    bool allows_upgrade = true;    ///< classic groups become consumer groups when such a member joins
    bool allows_downgrade = true;  ///< and classic ones again when the last such member has gone
    NodeId broker = no_node;       ///< this broker, whose settings in the metadata take precedence
};

/// server.properties' `group.streams.…`.
struct StreamsGroupOptions {
    std::int32_t max_size = INT32_MAX;
    IntervalOptions session_timeout{45'000, 45'000, 60'000};
    IntervalOptions heartbeat_interval{5'000, 5'000, 15'000};
    IntervalOptions assignment_interval{1'000, 0, 15'000};  ///< least pause between two assignments
    IntervalOptions task_offset_interval{60'000, 15'000, INT32_MAX};
    std::int32_t initial_delay_ms = 3'000;
    std::int32_t standby_replicas = 0;
    std::int32_t max_standby_replicas = 2;
    std::int64_t acceptable_recovery_lag = 10'000;
    std::vector<std::string> rack_tags{};
    NodeId broker = no_node;  ///< this broker, whose settings in the metadata take precedence
};

/// server.properties' `group.…` and `offsets.…`.
struct GroupOptions {
    std::int32_t max_size = INT32_MAX;                   ///< group.max.size
    std::int32_t initial_rebalance_delay_ms = 3000;      ///< group.initial.rebalance.delay.ms
    std::int32_t min_session_timeout_ms = 6000;          ///< group.min.session.timeout.ms
    std::int32_t max_session_timeout_ms = 1'800'000;     ///< group.max.session.timeout.ms
    std::int32_t max_offset_metadata_bytes = 4096;       ///< offset.metadata.max.bytes
    std::int64_t offsets_retention_ms = 604'800'000;     ///< offsets.retention.minutes
    std::int64_t retention_check_interval_ms = 600'000;  ///< offsets.retention.check.interval.ms
    std::int64_t commit_timeout_ms = 5000;               ///< offsets.commit.timeout.ms, for the driver
    ShareGroupOptions share{};
    ConsumerGroupOptions consumer{};
    StreamsGroupOptions streams{};
};

/// What a member may offer: protocols, and bytes of their names and metadata together. A JoinGroup with more is refused
/// with INVALID_REQUEST.
inline constexpr std::size_t max_member_protocols = 100;
inline constexpr std::size_t max_member_protocol_bytes = 4 << 20;
bool is_within_member_bounds(const protocol::JoinGroupRequest& request);

/// One group of an OffsetFetch; topics are named. INVALID_REQUEST when the answer would take more than `room_bytes`.
struct FetchOffsets {
    protocol::OffsetFetchRequest::OffsetFetchRequestGroup group;
    std::size_t room_bytes = SIZE_MAX;
    /// Partitions to which an open transaction has committed are answered with UNSTABLE_OFFSET_COMMIT.
    bool require_stable = false;
};
/// One group of a DescribeGroups. INVALID_REQUEST when the answer would take more than `room_bytes`.
struct DescribeGroup {
    std::string group_id;
    std::size_t room_bytes = SIZE_MAX;
};
/// One group of a ConsumerGroupDescribe, as DescribeGroup.
struct DescribeConsumerGroup {
    std::string group_id;
    std::size_t room_bytes = SIZE_MAX;
};
/// One group of a StreamsGroupDescribe.
struct DescribeStreamsGroup {
    std::string group_id;
};
struct StreamsHeartbeatAnswer {
    protocol::StreamsGroupHeartbeatResponse response;
    /// Internal topics of the topology, which the caller should create.
    std::vector<protocol::CreateTopicsRequest::CreatableTopic> missing_topics;
};
/// The groups of the partition that pass the filters.
struct ListGroups {
    /// As clients name them; empty filters pass all. What is no state or type passes nothing and is not kept.
    static ListGroups matching(std::span<const protocol::Text> states, std::span<const protocol::Text> types);

    std::optional<std::set<std::string_view>> states{};  ///< as answers name them; none: all
    std::optional<std::set<GroupType>> types{};          ///< none: all
};
/// One group of a DeleteGroups.
struct DeleteGroup {
    std::string group_id;
};
/// Topics are gone, and what was committed of them goes, too; not what was of others with their names. The answer says
/// that it is done.
struct ForgetTopics {
    struct Topic {
        std::string name;
        TopicId id{};
    };
    std::vector<Topic> topics;
};
struct Forgotten {};

using OffsetsOfGroup = protocol::OffsetFetchResponse::OffsetFetchResponseGroup;
using DescribedGroup = protocol::DescribeGroupsResponse::DescribedGroup;
using DescribedConsumerGroup = protocol::ConsumerGroupDescribeResponse::DescribedGroup;
using DescribedStreamsGroup = protocol::StreamsGroupDescribeResponse::DescribedGroup;
using ListedGroups = std::vector<protocol::ListGroupsResponse::ListedGroup>;
using DeletedGroup = protocol::DeleteGroupsResponse::DeletableGroupResult;

using GroupAnswer =
    std::variant<protocol::ConsumerGroupHeartbeatResponse, protocol::JoinGroupResponse, protocol::SyncGroupResponse,
                 protocol::HeartbeatResponse, protocol::LeaveGroupResponse, protocol::OffsetCommitResponse,
                 protocol::TxnOffsetCommitResponse, protocol::OffsetDeleteResponse, OffsetsOfGroup, DescribedGroup,
                 DescribedConsumerGroup, ListedGroups, DeletedGroup, Forgotten, StreamsHeartbeatAnswer,
                 DescribedStreamsGroup, ShareHeartbeat, ShareWork, DescribedShareGroup>;
using GroupOutput = Output<GroupAnswer>;

class GroupMachine {
 public:
    using Answer = GroupAnswer;

    explicit GroupMachine(const GroupOptions& options);
    ~GroupMachine();

    void handle(Ticket ticket, const protocol::JoinGroupRequest& request, const Caller& caller, const Context& context,
                GroupOutput& out);
    void handle(Ticket ticket, const protocol::SyncGroupRequest& request, const Caller& caller, const Context& context,
                GroupOutput& out);
    void handle(Ticket ticket, const protocol::HeartbeatRequest& request, const Caller& caller, const Context& context,
                GroupOutput& out);
    void handle(Ticket ticket, const protocol::LeaveGroupRequest& request, const Caller& caller, const Context& context,
                GroupOutput& out);
    void handle(Ticket ticket, const protocol::ConsumerGroupHeartbeatRequest& request, const Caller& caller,
                const Context& context, GroupOutput& out);
    void handle(Ticket ticket, const protocol::OffsetCommitRequest& request, const Caller& caller,
                const Context& context, GroupOutput& out);
    /// The offsets count once the transaction is committed.
    void handle(Ticket ticket, const protocol::TxnOffsetCommitRequest& request, const Caller& caller,
                const Context& context, GroupOutput& out);
    void handle(Ticket ticket, const protocol::OffsetDeleteRequest& request, const Caller& caller,
                const Context& context, GroupOutput& out);
    void handle(Ticket ticket, const FetchOffsets& request, const Caller& caller, const Context& context,
                GroupOutput& out);
    void handle(Ticket ticket, const DescribeGroup& request, const Caller& caller, const Context& context,
                GroupOutput& out);
    void handle(Ticket ticket, const DescribeConsumerGroup& request, const Caller& caller, const Context& context,
                GroupOutput& out);
    void handle(Ticket ticket, const protocol::StreamsGroupHeartbeatRequest& request, const Caller& caller,
                const Context& context, GroupOutput& out);
    void handle(Ticket ticket, const DescribeStreamsGroup& request, const Caller& caller, const Context& context,
                GroupOutput& out);
    void handle(Ticket ticket, const ListGroups& request, const Caller& caller, const Context& context,
                GroupOutput& out);
    void handle(Ticket ticket, const DeleteGroup& request, const Caller& caller, const Context& context,
                GroupOutput& out);
    void handle(Ticket ticket, const ForgetTopics& request, const Caller& caller, const Context& context,
                GroupOutput& out);

    // Share groups.
    void handle(Ticket ticket, const protocol::ShareGroupHeartbeatRequest& request, const Caller& caller,
                const Context& context, GroupOutput& out);
    void handle(Ticket ticket, const BeginShareReset& request, const Caller& caller, const Context& context,
                GroupOutput& out);
    void handle(Ticket ticket, const BeginShareDeletion& request, const Caller& caller, const Context& context,
                GroupOutput& out);
    void handle(Ticket ticket, const FinishShareWork& request, const Caller& caller, const Context& context,
                GroupOutput& out);
    void handle(Ticket ticket, const ListShareTopics& request, const Caller& caller, const Context& context,
                GroupOutput& out);
    void handle(Ticket ticket, const DescribeShareGroup& request, const Caller& caller, const Context& context,
                GroupOutput& out);

    /// Records of kinds that are not known yet are passed over. Errors: corrupt.
    Result<> replay(const LogEntry& entry, const protocol::RecordView& record);
    void end_transaction(ProducerId producer, bool commit);
    void on_loaded(const Context& context, GroupOutput& out);
    std::int64_t next_deadline_ms() const;
    void tick(const Context& context, GroupOutput& out);
    void on_append_failed(std::span<const Record> records, const Context& context, GroupOutput& out);

    /// Groups in order of id, beginning with the first that is not less than `from`, until they and their offsets are
    /// `most` together. Empty when there are no more. Without `image` they name no readers.
    std::vector<GroupStatus> statuses(std::string_view from, std::size_t most,
                                      const metadata::Image* image = nullptr) const;

    /// Asserts that members, assignments, offsets and timers agree. For tests. Requires: loaded, all records replayed.
    void check_invariants() const;

 private:
    struct State;
    std::unique_ptr<State> state_;
};

/// Which of the topic's `partitions` has the group: as Apache Kafka, by the hash of Java's strings.
PartitionIndex partition_of(std::string_view group_id, std::int32_t partitions);

}  // namespace moldau::coordinator
