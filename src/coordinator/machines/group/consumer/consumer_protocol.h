#pragma once
// The consumer protocol (KIP-848) over one group. Members tell their subscriptions and what they own in heartbeats; the
// coordinator assigns, and moves each member to the new assignment at its own pace. As Apache Kafka's coordinator,
// whose records and error codes these are.
//
//   subscriptions, members or topics change   the group's epoch rises
//   the group's epoch is above the target's   the target is computed anew, at most once in an interval
//   a member is behind the target             it gives up partitions, then gets new ones (reconcile.h)

#include <string_view>

#include "../group_state.h"
#include "../turn.h"
#include "consumer_group.h"

namespace moldau::coordinator::consumer {

/// `group` null: there is none of that id.
protocol::ConsumerGroupHeartbeatResponse heartbeat(Turn& turn, Group* group,
                                                   const protocol::ConsumerGroupHeartbeatRequest& request,
                                                   const Caller& caller);

// All that follow require a group of the consumer protocol.

// Members that speak the classic protocol.

/// Whether the group is a classic one from this request on: it is empty, or a static member that comes back was the
/// last to speak the consumer protocol. Writes the other members over.
bool gives_way_to(Turn& turn, Group& group, const protocol::JoinGroupRequest& request);
protocol::JoinGroupResponse join(Turn& turn, Group& group, const protocol::JoinGroupRequest& request,
                                 const Caller& caller);
protocol::SyncGroupResponse sync(Turn& turn, const Group& group, const protocol::SyncGroupRequest& request);
protocol::ErrorCode heartbeat(Turn& turn, const Group& group, const protocol::HeartbeatRequest& request);
void leave(Turn& turn, Group& group, const protocol::LeaveGroupRequest& request,
           protocol::LeaveGroupResponse& response);

/// The group is what the log says: sessions begin.
void on_loaded(Turn& turn, const Group& group);
/// What was decided for the member could not be written: its timers run as before.
void on_write_failed(Turn& turn, const Group& group, std::string_view member_id);

DescribedConsumerGroup describe(const Turn& turn, const Group& group);
/// What that takes in memory at most.
std::size_t described_bytes(const ConsumerGroup& group);

/// Who commits offsets, as it says.
struct Committer {
    std::string_view member_id;
    std::int32_t epoch = -1;
    bool knows_epochs = true;  ///< its request has a version that members of this protocol use
};

/// Whether a member may commit. With an earlier epoch it may for partitions that it has had since then, because its
/// epoch may rise while the request is on its way.
class CommitCheck {
 public:
    CommitCheck(const ConsumerGroup& group, const Committer& committer);

    /// Of the first partition that is refused: nothing of the request is committed then.
    template <class Request>
    protocol::ErrorCode error_for(const Request& request, const metadata::Image& image) const {
        if (behind_ == nullptr) return error_;
        for (const auto& topic : request.topics) {
            const metadata::TopicPtr known = image.find_topic(topic.name.view());
            for (const auto& partition : topic.partitions)
                if (const auto error =
                        error_for(known == nullptr ? topic.topic_id : known->id, partition.partition_index);
                    error != protocol::ErrorCode::none)
                    return error;
        }
        return protocol::ErrorCode::none;
    }

 private:
    protocol::ErrorCode error_for(const TopicId& topic, PartitionIndex index) const;

    protocol::ErrorCode error_ = protocol::ErrorCode::none;
    const ConsumerMember* behind_ = nullptr;
    std::int32_t epoch_;
};

}  // namespace moldau::coordinator::consumer
