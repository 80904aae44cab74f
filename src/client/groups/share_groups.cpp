// GroupClient's requests for share groups.

#include <fmt/format.h>

#include <moldau/client/group_client.h>
#include <moldau/protocol/messages/alter_share_group_offsets.h>
#include <moldau/protocol/messages/delete_share_group_offsets.h>
#include <moldau/protocol/messages/describe_share_group_offsets.h>

namespace moldau::cli {

using protocol::ErrorCode;
using protocol::Text;
using runtime::Task;

namespace {

std::string share_group_name(const std::string& group) {
    return fmt::format("share group '{}'", group);
}

}  // namespace

Task<Outcome<std::optional<GroupInfo>>> GroupClient::describe_share_group(std::string group) {
    return describe_by<protocol::ShareGroupDescribeRequest>(group, share_group_name(group), info_of);
}

Task<Outcome<ShareOffsets>> GroupClient::share_offsets(std::string group) {
    protocol::DescribeShareGroupOffsetsRequest request;
    request.groups.push_back({.group_id = Text::borrow(group), .topics = std::nullopt});
    const auto error_of = [](const protocol::DescribeShareGroupOffsetsResponse& response) {
        if (response.groups.empty()) return ErrorCode::unknown_server_error;
        for (const auto& topic : response.groups.front().topics)
            for (const auto& partition : topic.partitions)
                if (partition.error_code != ErrorCode::none) return partition.error_code;
        return response.groups.front().error_code;
    };
    // Apache Kafka passes on the errors of the leaders that it asks for the lag.
    const auto error_for_retry = [&error_of](const protocol::DescribeShareGroupOffsetsResponse& response) {
        const ErrorCode error = error_of(response);
        const bool is_of_leader = error == ErrorCode::not_leader_or_follower ||
                                  error == ErrorCode::leader_not_available ||
                                  error == ErrorCode::offset_not_available || error == ErrorCode::network_exception;
        return is_of_leader ? ErrorCode::coordinator_not_available : error;
    };
    CLI_CO_TRY(answer, co_await coordinators_.ask(group, request, error_for_retry));
    CLI_CO_CHECK(check_error(error_of(answer.message), share_group_name(group)));
    ShareOffsets offsets;
    for (const auto& topic : answer->groups.front().topics) {
        for (const auto& partition : topic.partitions) {
            const TopicPartition name{topic.topic_name.str(), partition.partition_index.value()};
            offsets.partitions.insert(name);
            if (partition.start_offset >= Offset(0)) offsets.starts[name] = partition.start_offset;
            if (partition.lag >= 0) offsets.lags[name] = partition.lag;
        }
    }
    co_return offsets;
}

Task<Outcome<PartitionErrors>> GroupClient::alter_share_offsets(std::string group, PartitionOffsets offsets) {
    protocol::AlterShareGroupOffsetsRequest request{.group_id = Text::borrow(group)};
    for (const auto& [partition, offset] : offsets) {
        if (request.topics.empty() || request.topics.back().topic_name != partition.topic)
            request.topics.emplace_back().topic_name = Text::borrow(partition.topic);
        request.topics.back().partitions.push_back({PartitionIndex(partition.partition), offset});
    }
    const auto error_of = [](const protocol::AlterShareGroupOffsetsResponse& response) { return response.error_code; };
    CLI_CO_TRY(answer, co_await coordinators_.ask(group, request, error_of));
    CLI_CO_CHECK(check_error(answer->error_code, share_group_name(group), answer->error_message));
    PartitionErrors errors;
    for (const auto& topic : answer->responses)
        for (const auto& partition : topic.partitions)
            errors[{topic.topic_name.str(), partition.partition_index.value()}] = partition.error_code;
    co_return errors;
}

Task<Outcome<PartitionOffsets>> GroupClient::offsets_of(std::string group, bool is_share) {
    if (!is_share) co_return co_await committed(std::move(group));
    Outcome<ShareOffsets> shared = co_await share_offsets(std::move(group));
    if (!shared && shared.error().code != FailureKind::not_found) co_return std::unexpected(shared.error());
    co_return shared ? std::move(shared->starts) : PartitionOffsets();
}

Task<Outcome<>> GroupClient::set_offsets(std::string group, bool is_share, PartitionOffsets offsets,
                                         OffsetMetadata metadata) {
    if (offsets.empty()) co_return Outcome<>();
    auto change = is_share ? alter_share_offsets(group, offsets) : commit(group, {}, offsets, metadata);
    MOLDAU_CO_TRY(errors, co_await std::move(change));
    for (const auto& [name, error] : errors)
        CLI_CO_CHECK(check_error(error, fmt::format("group '{}', {}", group, to_text(name))));
    co_return Outcome<>();
}

Task<Outcome<PartitionErrors>> GroupClient::delete_share_offsets(std::string group, TopicPartitionSet partitions) {
    protocol::DeleteShareGroupOffsetsRequest request{.group_id = Text::borrow(group)};
    for (const std::string& topic : topics_of(partitions)) request.topics.push_back({Text(topic)});
    const auto error_of = [](const protocol::DeleteShareGroupOffsetsResponse& response) { return response.error_code; };
    CLI_CO_TRY(answer, co_await coordinators_.ask(group, request, error_of));
    CLI_CO_CHECK(check_error(answer->error_code, share_group_name(group), answer->error_message));
    PartitionErrors errors;
    for (const auto& topic : answer->responses)
        for (const TopicPartition& partition : partitions)
            if (topic.topic_name == partition.topic) errors[partition] = topic.error_code;
    co_return errors;
}

}  // namespace moldau::cli
