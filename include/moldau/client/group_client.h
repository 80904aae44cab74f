#pragma once
// Consumer groups as commands see them. Waits for coordinators as Coordinators does. Owned by one command; on its
// shard.

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include <moldau/client/coordinators.h>
#include <moldau/client/group_info.h>
#include <moldau/client/topic_partition.h>
#include <moldau/protocol/error_code.h>
#include <moldau/protocol/messages/list_groups.h>

namespace moldau::cli {

struct ListedGroup {
    std::string id;
    std::string type;
    std::string state;
    std::string protocol_type;
    NodeId coordinator = no_node;
};

/// Who commits: a member in a generation, or somebody who is none.
struct Committer {
    std::string member_id;
    std::int32_t generation = -1;
};

using PartitionErrors = std::map<TopicPartition, protocol::ErrorCode>;
/// The texts that a group stores with its offsets.
using OffsetMetadata = std::map<TopicPartition, std::string>;

/// The progress of a share group.
struct ShareOffsets {
    TopicPartitionSet partitions;  ///< all that have state
    PartitionOffsets starts;       ///< of those that were read or reset
    std::map<TopicPartition, std::int64_t> lags;
};

class GroupClient {
 public:
    GroupClient(Session& session, Outage::Notify notice);

    /// Of all brokers, by their ids. Empty filters let all pass.
    runtime::Task<Outcome<std::vector<ListedGroup>>> list(std::vector<std::string> states,
                                                          std::vector<std::string> types);
    /// The ids of those groups that have offsets. Kafka's tool for consumer groups leaves streams and share groups out.
    runtime::Task<Outcome<std::vector<std::string>>> consumer_groups(bool with_other_kinds);
    /// FailureKind::not_found where there is no such group.
    runtime::Task<Outcome<GroupInfo>> describe(std::string group);
    /// What the group has committed, nothing where there is no such group.
    runtime::Task<Outcome<PartitionOffsets>> committed(std::string group, OffsetMetadata* metadata = nullptr,
                                                       std::map<TopicPartition, LeaderEpoch>* epochs = nullptr);
    runtime::Task<Outcome<PartitionErrors>> commit(std::string group, Committer committer, PartitionOffsets offsets,
                                                   OffsetMetadata metadata = {});
    runtime::Task<Outcome<PartitionErrors>> delete_offsets(std::string group, TopicPartitionSet partitions);
    runtime::Task<Outcome<>> remove(std::string group);

    /// `nullopt` if there is no such share group.
    runtime::Task<Outcome<std::optional<GroupInfo>>> describe_share_group(std::string group);
    runtime::Task<Outcome<ShareOffsets>> share_offsets(std::string group);
    runtime::Task<Outcome<PartitionErrors>> alter_share_offsets(std::string group, PartitionOffsets offsets);
    /// Deletes the state of all partitions of their topics.
    runtime::Task<Outcome<PartitionErrors>> delete_share_offsets(std::string group, TopicPartitionSet partitions);

    /// Returns the committed offsets, or the start offsets of a share group; none if the group does not exist.
    runtime::Task<Outcome<PartitionOffsets>> offsets_of(std::string group, bool is_share);
    /// Sets them for a group without members. Fails if that fails for a partition.
    runtime::Task<Outcome<>> set_offsets(std::string group, bool is_share, PartitionOffsets offsets,
                                         OffsetMetadata metadata = {});

    /// The broker that coordinates the group; asked for once, until it is forgotten.
    runtime::Task<Outcome<NodeId>> coordinator(std::string group) { return coordinators_.find(std::move(group)); }
    void forget_coordinator(const std::string& group) { coordinators_.forget(group); }

    Outage& outage() { return coordinators_.outage(); }
    /// For how long to try from now on; by itself the session's timeout.
    void set_patience(runtime::Duration patience) { coordinators_.set_patience(patience); }

 private:
    /// Asks for a group of the kind that `Request` describes. `nullopt` if there is none. `name` is for messages.
    template <class Request>
    runtime::Task<Outcome<std::optional<GroupInfo>>> describe_by(
        std::string group, std::string name, GroupInfo (*convert)(const typename Request::Response::DescribedGroup&)) {
        using enum protocol::ErrorCode;
        if (!session_.offers(Request::api_key)) co_return std::nullopt;
        Request request;
        request.group_ids.push_back(protocol::Text::borrow(group));
        const auto error_of = [](const Request::Response& response) {
            return response.groups.empty() ? group_id_not_found : response.groups.front().error_code;
        };
        CLI_CO_TRY(answer, co_await coordinators_.ask(group, request, error_of));
        const protocol::ErrorCode error = error_of(answer.message);
        // Brokers list an API also while its kind of group is off.
        if (error == group_id_not_found || error == unsupported_version) co_return std::nullopt;
        if (error != none) co_return std::unexpected(failure_of(error, name, answer->groups.front().error_message));
        co_return convert(answer->groups.front());
    }
    runtime::Task<Outcome<std::vector<ListedGroup>>> list_once(const protocol::ListGroupsRequest& request);

    Session& session_;
    Coordinators coordinators_;
};

}  // namespace moldau::cli
