#pragma once
// GroupMachine's options, requests and responses for share groups.
//
// The state of a group's partitions is at the share coordinators, which the machine cannot call. So it changes in three
// steps: the machine records its intention and returns ShareWork, the caller does the work, and the machine records the
// result. A group has one such operation at a time, named by a group epoch of its own. If an initialization is not
// finished, a later heartbeat begins another one with a higher epoch, which fences the requests of the first.

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include <moldau/base/ids.h>
#include <moldau/protocol/messages/share_group_describe.h>
#include <moldau/protocol/messages/share_group_heartbeat.h>

namespace moldau::coordinator {

struct ShareTopic {
    std::string name;
    std::set<PartitionIndex> partitions{};
    friend bool operator==(const ShareTopic&, const ShareTopic&) = default;
};
using ShareTopics = std::map<TopicId, ShareTopic>;

struct ShareWork {
    protocol::ErrorCode error = protocol::ErrorCode::none;
    std::string message{};
    std::int32_t epoch = 0;  ///< of the operation; the state epoch of an initialization
    ShareTopics topics{};
    /// Of a heartbeat: the topics that the group reads already. Their new partitions begin at offset 0.
    std::set<TopicId> grown_topics{};
};

/// The response to a ShareGroupHeartbeat, and the partitions that must be initialized before they can be assigned.
struct ShareHeartbeat {
    protocol::ShareGroupHeartbeatResponse response;
    ShareWork initialization{};
};

/// Begins to set start offsets in an empty group, which is created if necessary.
struct BeginShareReset {
    std::string group_id;
    ShareTopics topics;
};
/// Begins to delete the state of topics in an empty group. The work leaves out the topics without state.
struct BeginShareDeletion {
    std::string group_id;
    std::optional<std::set<TopicId>> topics;  ///< nullopt: all
};
/// Ends an operation. Gets COORDINATOR_NOT_AVAILABLE if it has taken too long or the coordinator was loaded since.
struct FinishShareWork {
    std::string group_id;
    std::int32_t epoch = 0;
    ShareTopics initialized{};
    std::set<TopicId> deleted{};
    bool has_failures = false;
};
/// Gets the initialized partitions as ShareWork::topics; none for a group that does not exist.
struct ListShareTopics {
    std::string group_id;
};

/// One group of a ShareGroupDescribe. INVALID_REQUEST when the response would take more than `room_bytes`.
struct DescribeShareGroup {
    std::string group_id;
    std::size_t room_bytes = SIZE_MAX;
};
using DescribedShareGroup = protocol::ShareGroupDescribeResponse::DescribedGroup;

/// Returns about how much memory a description takes.
std::size_t size_in_memory(const DescribedShareGroup& group);

}  // namespace moldau::coordinator
