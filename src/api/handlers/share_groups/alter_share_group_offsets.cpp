// AlterShareGroupOffsets, version 0: sets the start offsets of an empty share group, which is created if necessary. The
// partitions lose their delivery counts and their finished ranges.

#include "share_handlers.h"
#include "share_work.h"

namespace moldau::api {

Answer<protocol::AlterShareGroupOffsetsResponse> alter_share_group_offsets(
    Call& call, protocol::AlterShareGroupOffsetsRequest& request) {
    using protocol::ErrorCode;
    protocol::AlterShareGroupOffsetsResponse response;
    if (!call.allows(Operation::read, ResourceType::group, request.group_id)) {
        set_share_error(response, ErrorCode::group_authorization_failed);
    } else if (request.group_id.empty()) {
        set_share_error(response, ErrorCode::invalid_group_id);
    }
    if (response.error_code != ErrorCode::none) co_return response;

    coordinator::BeginShareReset begin{request.group_id.str(), {}};
    StartOffsets starts;
    for (const auto& topic : request.topics) {
        const bool may_read = call.allows(Operation::read, ResourceType::topic, topic.topic_name);
        const metadata::TopicPtr known = may_read ? call.image().find_topic(topic.topic_name.view()) : nullptr;
        auto& response_topic = response.responses.emplace_back();
        response_topic.topic_name = topic.topic_name;
        if (known != nullptr) response_topic.topic_id = known->id;
        for (const auto& [index, start] : topic.partitions) {
            auto& partition = response_topic.partitions.emplace_back();
            partition.partition_index = index;
            if (!may_read) {
                set_share_error(partition, ErrorCode::topic_authorization_failed);
            } else if (known == nullptr || !known->partitions.contains(index)) {
                set_share_error(partition, ErrorCode::unknown_topic_or_partition);
            } else if (start < no_offset) {
                set_share_error(partition, ErrorCode::invalid_request, "The start offset cannot be below -1.");
            } else {
                begin.topics.try_emplace(known->id, known->name).first->second.partitions.insert(index);
                starts[{known->id, index}] = start;
            }
        }
    }
    const coordinator::ShareWork work = co_await ask_for_share_work(call, begin);
    if (work.error != ErrorCode::none) {
        response.responses.clear();
        set_share_error(response, work.error, work.message);
    }
    if (work.topics.empty()) co_return response;
    ShareErrors errors = co_await initialize_share_state(call, request.group_id, work, starts);
    for (auto& topic : response.responses)
        for (auto& partition : topic.partitions)
            if (partition.error_code == ErrorCode::none)
                set_share_error(partition, errors[{topic.topic_id, partition.partition_index}]);
    co_return response;
}

}  // namespace moldau::api
