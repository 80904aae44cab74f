#include <moldau/client/admin/standing.h>
#include <moldau/protocol/messages/describe_standing.h>

namespace moldau::client {

runtime::Task<Outcome<Standing>> fetch_standing(Session& session) {
    CLI_CO_CHECK(co_await session.open());
    const protocol::DescribeStandingRequest request;
    if (!session.offers(protocol::DescribeStandingRequest::api_key)) co_return Standing();
    CLI_CO_TRY(answer, co_await session.call(request));
    co_return Standing{answer->cluster_name.str(), answer->lacks_controller};
}

runtime::Task<void> add_standing(Session& session, ClusterState& state) {
    if (!session.offers(protocol::DescribeStandingRequest::api_key)) co_return;
    protocol::DescribeStandingRequest request;
    request.include_logs = true;
    const auto answer = co_await session.call(request);
    if (!answer) co_return;
    if (state.name.empty()) state.name = answer->message.cluster_name.str();
    for (const auto& each : answer->message.future_segments)
        state.future_segments[{each.topic.str(), each.partition_index.value()}] = {each.timestamp, each.segment_end};
}

}  // namespace moldau::client
