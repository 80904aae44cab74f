// ShareAcknowledge, versions 1 and 2: a member accepts, releases, rejects or renews records, and may close its session.
// The response waits until the acknowledgements are stored.

#include "share_call.h"
#include "share_handlers.h"

namespace moldau::api {

Answer<protocol::ShareAcknowledgeResponse> share_acknowledge(Call& call, protocol::ShareAcknowledgeRequest& request) {
    using protocol::ErrorCode;
    protocol::ShareAcknowledgeResponse response;
    const auto session = check_share_member(call, request.group_id, request.member_id);
    if (!session) {
        response.error_code = session.error().error;
        response.error_message = message_of(session.error());
        co_return response;
    }
    const auto closed = call.shell.node.shares().sessions().with(
        [&](share::Sessions& sessions) { return sessions.acknowledge(*session, request.share_session_epoch); });
    if (!closed) {
        response.error_code = closed.error();
        co_return response;
    }
    Acknowledgements acknowledgements(request.topics, true);
    acknowledgements.send(call, *session, request.is_renew_ack, *closed);
    const Acknowledgements::Results results = co_await acknowledgements.results();
    response.acquisition_lock_timeout_ms = lock_duration_ms(call, session->group);
    for (const auto& [name, result] : results) {
        auto& partition = add_share_partition(response, name);
        partition.error_code = result.error;
        partition.error_message = message_of(result);
        if (result.error == ErrorCode::not_leader_or_follower) add_share_leader(call, name, response, partition);
    }
    co_return response;
}

}  // namespace moldau::api
