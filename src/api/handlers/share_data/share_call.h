#pragma once
// The common parts of ShareFetch and ShareAcknowledge. All run on the shard of the connection.

#include <expected>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include <moldau/node/shares.h>
#include <moldau/share/sessions.h>

#include "call.h"
#include "handlers/data/leader_hints.h"

namespace moldau::api {

/// Checks the ids of a request and the right to read as that group.
std::expected<share::SessionKey, share::AckResult> check_share_member(const Call& call,
                                                                      const std::optional<protocol::Text>& group_id,
                                                                      const std::optional<protocol::Text>& member_id);

/// Returns the shard of a partition that this node leads and the client may read.
std::expected<runtime::Shard*, protocol::ErrorCode> locate_share_partition(const Call& call,
                                                                           const share::TopicPartition& name);

/// Releases the member's records in a partition. Does not wait for the write.
void release_records(Shell& shell, const share::SessionKey& session, const share::TopicPartition& name);

/// Closes the sessions that the connection has opened, and releases their records.
void close_share_sessions(Shell& shell, std::uint64_t connection);

/// Returns the lock duration of a group, for responses.
std::int32_t lock_duration_ms(const Call& call, const std::string& group);

/// The acknowledgements of one request.
class Acknowledgements {
 public:
    using Results = std::map<share::TopicPartition, share::AckResult>;

    /// Takes the batches out of `topics`. A partition without any counts only if `counts_empty`.
    template <class Topics>
    Acknowledgements(Topics& topics, bool counts_empty) {
        for (auto& topic : topics) {
            for (auto& partition : topic.partitions) {
                if (partition.acknowledgement_batches.empty() && !counts_empty) continue;
                auto& batches = batches_[{topic.topic_id, partition.partition_index}];
                for (auto& batch : partition.acknowledgement_batches)
                    batches.push_back({batch.first_offset, batch.last_offset, std::move(batch.acknowledge_types)});
            }
        }
    }

    bool empty() const { return batches_.empty(); }

    /// Hands them to their share partitions, which apply them before any later work of this shard. Then releases the
    /// member's other records in `closed`, the partitions of a session that ends.
    void send(const Call& call, const share::SessionKey& session, bool may_renew,
              std::span<const share::SessionPartition> closed);
    /// Completes once all of that is stored or has failed. Requires: send().
    runtime::Task<Results> results();

 private:
    struct Progress;

    std::map<share::TopicPartition, std::vector<share::AckBatch>> batches_;
    std::shared_ptr<Progress> progress_;
};

/// Appends a partition to a response. Requires: the partitions of a topic are added one after the other.
template <class Response>
auto& add_share_partition(Response& response, const share::TopicPartition& name) {
    if (response.responses.empty() || response.responses.back().topic_id != name.first)
        response.responses.emplace_back().topic_id = name.first;
    auto& partition = response.responses.back().partitions.emplace_back();
    partition.partition_index = name.second;
    return partition;
}

/// Names the partition's leader and its address in a response that sends the client there.
template <class Response, class Partition>
void add_share_leader(const Call& call, const share::TopicPartition& name, Response& response, Partition& partition) {
    const metadata::Partition* registered = call.image().find_partition(name.first, name.second);
    partition.current_leader = {.leader_id = registered == nullptr ? no_node : registered->leader,
                                .leader_epoch = registered == nullptr ? no_leader_epoch : registered->leader_epoch};
    add_leader_endpoint(response, call.image(), partition.current_leader.leader_id, call.peer().listener);
}

/// Returns the message of a failed acknowledgement or request.
inline std::optional<protocol::Text> message_of(const share::AckResult& result) {
    if (result.error == protocol::ErrorCode::none) return std::nullopt;
    return protocol::Text::borrow(result.message.empty() ? protocol::message_of(result.error) : result.message);
}

}  // namespace moldau::api
