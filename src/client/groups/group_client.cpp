#include <ranges>

#include <fmt/format.h>

#include <moldau/client/group_client.h>
#include <moldau/protocol/messages/consumer_group_describe.h>
#include <moldau/protocol/messages/delete_groups.h>
#include <moldau/protocol/messages/describe_groups.h>
#include <moldau/protocol/messages/list_groups.h>
#include <moldau/protocol/messages/offset_commit.h>
#include <moldau/protocol/messages/offset_delete.h>
#include <moldau/protocol/messages/offset_fetch.h>

namespace moldau::cli {

using protocol::ErrorCode;
using protocol::Text;
using runtime::Task;

namespace {

// Later ones name topics by ids, which deleted topics have no more.
constexpr std::int16_t last_offset_version_with_names = 9;

std::string in_quotes(const std::string& group) {
    return fmt::format("group '{}'", group);
}

Outcome<> check_group_error(ErrorCode error, const std::string& group) {
    if (error == ErrorCode::group_id_not_found)
        return check_error(error, in_quotes(group), Text("there is no such group"));
    return check_error(error, in_quotes(group));
}

template <class Topics>
PartitionErrors errors_of(const Topics& topics) {
    PartitionErrors errors;
    for (const auto& topic : topics)
        for (const auto& partition : topic.partitions)
            errors[{topic.name.str(), partition.partition_index.value()}] = partition.error_code;
    return errors;
}

}  // namespace

GroupClient::GroupClient(Session& session, Outage::Notify notice)
    : session_(session), coordinators_(session, CoordinatorKind::group, std::move(notice)) {}

Task<Outcome<std::vector<ListedGroup>>> GroupClient::list(std::vector<std::string> states,
                                                          std::vector<std::string> types) {
    protocol::ListGroupsRequest request;
    for (const std::string& state : states) request.states_filter.push_back(Text::borrow(state));
    for (const std::string& type : types) request.types_filter.push_back(Text::borrow(type));
    co_return co_await coordinators_.persist([this, &request] { return list_once(request); });
}

Task<Outcome<std::vector<ListedGroup>>> GroupClient::list_once(const protocol::ListGroupsRequest& request) {
    CLI_CO_CHECK(co_await coordinators_.refresh_brokers());
    std::map<std::string, ListedGroup> groups;
    for (const NodeId node : keys_of(session_.cluster().brokers)) {
        CLI_CO_TRY(answer,
                   co_await session_.ask(request, fmt::format("the groups of broker {}", node), {.node = node}));
        for (const auto& group : answer->groups)
            groups[group.group_id.str()] = {group.group_id.str(), group.group_type.str(), group.group_state.str(),
                                            group.protocol_type.str(), node};
    }
    co_return groups | std::views::values | std::views::as_rvalue | std::ranges::to<std::vector>();
}

Task<Outcome<std::vector<std::string>>> GroupClient::consumer_groups(bool with_other_kinds) {
    CLI_CO_TRY(listed, co_await list({}, {}));
    std::vector<std::string> ids;
    for (ListedGroup& group : listed) {
        // Brokers before version 5 of ListGroups name no types; a group that has only offsets names no protocol.
        const bool has_type = group.type.empty() || group.type == "classic" || group.type == "consumer";
        const bool has_protocol = group.protocol_type.empty() || group.protocol_type == "consumer";
        if ((has_type && has_protocol) || (with_other_kinds && (group.type == "streams" || group.type == "share")))
            ids.push_back(std::move(group.id));
    }
    co_return ids;
}

Task<Outcome<GroupInfo>> GroupClient::describe(std::string group) {
    protocol::DescribeGroupsRequest request;
    request.groups.push_back(Text::borrow(group));
    const auto error_of = [](const protocol::DescribeGroupsResponse& response) {
        return response.groups.empty() ? ErrorCode::group_id_not_found : response.groups.front().error_code;
    };
    CLI_CO_TRY(answer, co_await coordinators_.ask(group, request, error_of));
    ErrorCode error = error_of(answer.message);
    // So brokers before version 6 say it.
    if (error == ErrorCode::none && answer->groups.front().group_state == "Dead") error = ErrorCode::group_id_not_found;
    GroupInfo info;
    if (error == ErrorCode::group_id_not_found) {
        CLI_CO_TRY(consumers,
                   co_await describe_by<protocol::ConsumerGroupDescribeRequest>(group, in_quotes(group), info_of));
        if (!consumers) {
            CLI_CO_TRY(streams,
                       co_await describe_by<protocol::StreamsGroupDescribeRequest>(group, in_quotes(group), info_of));
            consumers = std::move(streams);
        }
        if (!consumers) {
            CLI_CO_TRY(share_group, co_await describe_share_group(group));
            consumers = std::move(share_group);
        }
        if (!consumers) co_return std::unexpected(failure_of(error, in_quotes(group), Text("there is no such group")));
        info = std::move(*consumers);
    } else if (error != ErrorCode::none) {
        co_return std::unexpected(failure_of(error, in_quotes(group), answer->groups.front().error_message));
    } else {
        info = info_of(answer->groups.front());
    }
    CLI_CO_TRY(coordinator, co_await coordinators_.find(group));
    info.coordinator = coordinator;
    co_return info;
}

Task<Outcome<PartitionOffsets>> GroupClient::committed(std::string group, OffsetMetadata* metadata,
                                                       std::map<TopicPartition, LeaderEpoch>* epochs) {
    protocol::OffsetFetchRequest request;
    request.group_id = Text::borrow(group);  // up to version 7
    request.topics = std::nullopt;
    auto& asked = request.groups.emplace_back();  // from version 8
    asked.group_id = Text::borrow(group);
    asked.topics = std::nullopt;
    const auto error_of = [](const protocol::OffsetFetchResponse& response) {
        return response.groups.empty() ? response.error_code : response.groups.front().error_code;
    };
    const CallOptions options{.max_version = last_offset_version_with_names};
    CLI_CO_TRY(answer, co_await coordinators_.ask(group, request, error_of, options));
    const ErrorCode error = error_of(answer.message);
    if (error == ErrorCode::group_id_not_found) co_return PartitionOffsets();
    CLI_CO_CHECK(check_group_error(error, group));
    PartitionOffsets offsets;
    std::optional<Failure> failure;
    const auto take = [&](const auto& topics) {
        for (const auto& topic : topics) {
            for (const auto& partition : topic.partitions) {
                const TopicPartition named{topic.name.str(), partition.partition_index.value()};
                if (partition.error_code != ErrorCode::none)
                    failure = failure_of(partition.error_code, to_text(named));
                else if (partition.committed_offset >= Offset(0))
                    offsets[named] = partition.committed_offset;
                if (epochs != nullptr && partition.committed_leader_epoch != no_leader_epoch)
                    (*epochs)[named] = partition.committed_leader_epoch;
                if (metadata != nullptr && partition.metadata) (*metadata)[named] = partition.metadata->str();
            }
        }
    };
    answer->groups.empty() ? take(answer->topics) : take(answer->groups.front().topics);
    if (failure) co_return std::unexpected(std::move(*failure));
    co_return offsets;
}

Task<Outcome<PartitionErrors>> GroupClient::commit(std::string group, Committer committer, PartitionOffsets offsets,
                                                   OffsetMetadata metadata) {
    protocol::OffsetCommitRequest request;
    request.group_id = Text::borrow(group);
    request.member_id = Text::borrow(committer.member_id);
    request.generation_id_or_member_epoch = committer.generation;
    for (const auto& [name, offset] : offsets) {
        auto& partition = topic_entry(request.topics, name.topic).partitions.emplace_back();
        partition.partition_index = PartitionIndex(name.partition);
        partition.committed_offset = offset;
        partition.committed_metadata = Text::borrow(metadata[name]);
    }
    const auto error_of = [](const protocol::OffsetCommitResponse& response) {
        for (const auto& topic : response.topics)
            for (const auto& partition : topic.partitions)
                if (is_for_another_try(partition.error_code)) return partition.error_code;
        return ErrorCode::none;
    };
    const CallOptions options{.max_version = last_offset_version_with_names};
    CLI_CO_TRY(answer, co_await coordinators_.ask(group, request, error_of, options));
    co_return errors_of(answer->topics);
}

Task<Outcome<PartitionErrors>> GroupClient::delete_offsets(std::string group, TopicPartitionSet partitions) {
    protocol::OffsetDeleteRequest request;
    request.group_id = Text::borrow(group);
    for (const auto& [topic, index] : partitions)
        topic_entry(request.topics, topic).partitions.push_back({PartitionIndex(index)});
    const auto error_of = [](const protocol::OffsetDeleteResponse& response) { return response.error_code; };
    CLI_CO_TRY(answer, co_await coordinators_.ask(group, request, error_of));
    CLI_CO_CHECK(check_group_error(answer->error_code, group));
    co_return errors_of(answer->topics);
}

Task<Outcome<>> GroupClient::remove(std::string group) {
    protocol::DeleteGroupsRequest request;
    request.groups_names.push_back(Text::borrow(group));
    const auto error_of = [](const protocol::DeleteGroupsResponse& response) {
        return response.results.empty() ? ErrorCode::unknown_server_error : response.results.front().error_code;
    };
    CLI_CO_TRY(answer, co_await coordinators_.ask(group, request, error_of));
    co_return check_group_error(error_of(answer.message), group);
}

}  // namespace moldau::cli
