// Initialize-, Read-, Write- and DeleteShareGroupState, and ReadShareGroupStateSummary: other brokers use the share
// coordinators of this node. Each partition of a request is decided by the coordinator of its key.

#include <moldau/node/shares.h>
#include <moldau/runtime/all.h>
#include <moldau/share/state_messages.h>

#include "api_entry.h"
#include "share_handlers.h"

namespace moldau::api {
namespace {

using share::StateRequest;
using share::StateResult;

/// Each call holds a copy of the group id, which may be long.
constexpr std::size_t max_parallel_decisions = 256;

runtime::Task<StateResult> decide_state(Call& call, StateRequest request) {
    co_return co_await call.shell.node.shares().state(call.shard()).call_here(request);
}

template <class Request, StateRequest::Kind kind>
Answer<typename Request::Response> serve_share_state(Call& call, Request& request) {
    using protocol::ErrorCode;
    const bool is_allowed = call.allows(Operation::cluster_action, ResourceType::cluster, cluster_resource);
    typename Request::Response response;
    // As in Apache Kafka, an incomplete request gets an empty response.
    const auto is_empty = [](const auto& topic) { return topic.partitions.empty(); };
    if (is_allowed && (request.group_id.empty() || std::ranges::any_of(request.topics, is_empty))) co_return response;
    for (const auto& topic : request.topics) {
        auto& response_topic = response.results.emplace_back();
        response_topic.topic_id = topic.topic_id;
        for (std::size_t begin = 0; begin < topic.partitions.size(); begin += max_parallel_decisions) {
            const std::size_t count = std::min(max_parallel_decisions, topic.partitions.size() - begin);
            std::vector<StateResult> results(count, {.error = ErrorCode::cluster_authorization_failed});
            if (is_allowed) {
                std::vector<runtime::Task<StateResult>> calls;
                for (const auto& partition : std::span(topic.partitions).subspan(begin, count)) {
                    StateRequest wanted{.kind = kind,
                                        .key = {request.group_id.str(), topic.topic_id, partition.partition}};
                    share::read_state_fields(partition, wanted);
                    calls.push_back(decide_state(call, std::move(wanted)));
                }
                results = co_await runtime::all(call.shard(), std::move(calls));
            }
            for (std::size_t i = 0; i < count; ++i) {
                auto& partition = response_topic.partitions.emplace_back();
                partition.partition = topic.partitions[begin + i].partition;
                partition.error_code = results[i].error;
                if (!results[i].message.empty()) partition.error_message = protocol::Text::borrow(results[i].message);
                share::write_state_fields(results[i], partition);
            }
        }
    }
    co_return response;
}

template <class Request, StateRequest::Kind kind>
ServedApi state_api() {
    return api<Request, serve_share_state<Request, kind>>();
}

}  // namespace

std::vector<ServedApi> share_state_apis() {
    using enum StateRequest::Kind;
    return {state_api<protocol::InitializeShareGroupStateRequest, initialize>(),
            state_api<protocol::ReadShareGroupStateRequest, read>(),
            state_api<protocol::WriteShareGroupStateRequest, write>(),
            state_api<protocol::DeleteShareGroupStateRequest, remove>(),
            state_api<protocol::ReadShareGroupStateSummaryRequest, summarize>()};
}

}  // namespace moldau::api
