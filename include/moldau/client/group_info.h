#pragma once
// Groups and their members as commands show them, of the classic, the consumer and the streams protocol. Pure.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <moldau/base/ids.h>
#include <moldau/client/topic_partition.h>
#include <moldau/protocol/messages/consumer_group_describe.h>
#include <moldau/protocol/messages/describe_groups.h>
#include <moldau/protocol/messages/share_group_describe.h>
#include <moldau/protocol/messages/streams_group_describe.h>

namespace moldau::client {

/// What only members of groups of the consumer protocol have.
struct ConsumerMember {
    std::string type;  ///< "classic" while the group is migrated, empty if the broker does not tell
    std::int32_t epoch = 0;
    TopicPartitionSet target;  ///< the partitions that it will have once the group is reconciled
};

/// What only members of streams groups have. Tasks are named as Kafka Streams names them: "0_1".
struct StreamsMember {
    std::string process_id;
    std::int32_t epoch = 0;
    std::vector<std::string> active_tasks;
    std::vector<std::string> standby_tasks;
};

struct MemberInfo {
    std::string id;
    std::optional<std::string> instance_id;
    std::string client_id;
    std::string host;
    TopicPartitionSet partitions;  ///< that it reads
    std::optional<ConsumerMember> consumer{};
    std::optional<StreamsMember> streams{};
};

struct GroupInfo {
    std::string id;
    std::string type;  ///< as ListGroups names it
    std::string state;
    std::string protocol_type;
    std::string protocol;  ///< the assignor
    NodeId coordinator = no_node;
    std::vector<MemberInfo> members;  ///< by id
    std::optional<std::int32_t> epoch{};
    std::optional<std::int32_t> target_epoch{};  ///< the group's epoch for which the targets were computed
};

GroupInfo info_of(const protocol::DescribeGroupsResponse::DescribedGroup& group);
GroupInfo info_of(const protocol::ConsumerGroupDescribeResponse::DescribedGroup& group);
GroupInfo info_of(const protocol::ShareGroupDescribeResponse::DescribedGroup& group);
/// A member reads the inputs of its active tasks. An input that is narrower than its subtopology lacks some of them.
GroupInfo info_of(const protocol::StreamsGroupDescribeResponse::DescribedGroup& group);

}  // namespace moldau::client
