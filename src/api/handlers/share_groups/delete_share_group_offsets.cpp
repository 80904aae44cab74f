// DeleteShareGroupOffsets, version 0: deletes the state that an empty share group has of whole topics.

#include "share_handlers.h"
#include "share_work.h"

namespace moldau::api {

Answer<protocol::DeleteShareGroupOffsetsResponse> delete_share_group_offsets(
    Call& call, protocol::DeleteShareGroupOffsetsRequest& request) {
    using protocol::ErrorCode;
    protocol::DeleteShareGroupOffsetsResponse response;
    if (!call.allows(Operation::remove, ResourceType::group, request.group_id)) {
        set_share_error(response, ErrorCode::group_authorization_failed);
    } else if (request.group_id.empty()) {
        set_share_error(response, ErrorCode::invalid_group_id);
    }
    if (response.error_code != ErrorCode::none || request.topics.empty()) co_return response;

    coordinator::BeginShareDeletion begin{request.group_id.str(), std::set<TopicId>()};
    for (const auto& topic : request.topics) {
        auto& result = response.responses.emplace_back();
        result.topic_name = topic.topic_name;
        if (!call.allows(Operation::read, ResourceType::topic, topic.topic_name)) {
            set_share_error(result, ErrorCode::topic_authorization_failed);
        } else if (const metadata::TopicPtr known = call.image().find_topic(topic.topic_name.view())) {
            result.topic_id = known->id;
            begin.topics->insert(known->id);
        } else {
            set_share_error(result, ErrorCode::unknown_topic_or_partition);
        }
    }
    const coordinator::ShareWork work = co_await ask_for_share_work(call, begin);
    if (work.error != ErrorCode::none) {
        response.responses.clear();
        set_share_error(response, work.error, work.message);
        co_return response;
    }
    const auto errors = co_await delete_share_state(call, request.group_id, work);
    for (auto& result : response.responses) {
        if (result.error_code != ErrorCode::none) continue;
        if (const auto found = errors.find(result.topic_id); found != errors.end()) {
            set_share_error(result, found->second);
        } else {
            result.topic_id = {};
            set_share_error(result, ErrorCode::unknown_topic_or_partition, "The group has no offsets of this topic.");
        }
    }
    co_return response;
}

}  // namespace moldau::api
