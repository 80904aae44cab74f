// StreamsGroupTopologyDescriptionUpdate 0: rejected, as by Apache Kafka without a plugin that stores descriptions.
// Members send it only if a heartbeat response asks for it.

#include "streams_group_handlers.h"

namespace moldau::api {

Answer<protocol::StreamsGroupTopologyDescriptionUpdateResponse> streams_group_topology_description_update(
    Call& call, protocol::StreamsGroupTopologyDescriptionUpdateRequest& request) {
    protocol::StreamsGroupTopologyDescriptionUpdateResponse response;
    response.error_code = protocol::ErrorCode::unsupported_version;
    if (const std::string_view reason = why_streams_groups_are_off(call); !reason.empty()) {
        response.error_message = protocol::error_text(reason);
    } else if (!call.allows(Operation::read, ResourceType::group, request.group_id)) {
        response.error_code = protocol::ErrorCode::group_authorization_failed;
        response.error_message = "The client needs the right to READ the group.";
    } else {
        response.error_message = "This broker does not store topology descriptions.";
    }
    co_return response;
}

}  // namespace moldau::api
