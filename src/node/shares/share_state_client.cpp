#include <algorithm>
#include <chrono>
#include <iterator>

#include <moldau/coordinator/driver.h>
#include <moldau/coordinator/errors.h>
#include <moldau/coordinator/group_machine.h>
#include <moldau/coordinator/share_state_machine.h>
#include <moldau/metadata/topic_name.h>
#include <moldau/node/share_state_client.h>
#include <moldau/runtime/all.h>
#include <moldau/runtime/backoff.h>
#include <moldau/share/state_messages.h>

namespace moldau::node {
namespace {

using protocol::ErrorCode;
using runtime::Task;
using share::StateRequest;
using share::StateResult;

/// Above the 5 s after which a coordinator reports a late commit, because a call that times out ends its connection.
constexpr runtime::Duration state_call_timeout = std::chrono::seconds(8);
constexpr std::size_t max_parallel_state_calls = 64;

/// Passes UNKNOWN_TOPIC_OR_PARTITION on, because callers of a share coordinator retry it.
ErrorCode state_error(ErrorCode error) {
    return error == ErrorCode::unknown_topic_or_partition ? error : coordinator::coordinator_error(error);
}

template <class Message>
Task<StateResult> call_remote(BrokerLinks& links, NodeId broker, const StateRequest& request,
                              runtime::TimePoint deadline) {
    Message message;
    message.group_id = protocol::Text::borrow(request.key.group);
    auto& topic = message.topics.emplace_back();
    topic.topic_id = request.key.topic;
    auto& partition = topic.partitions.emplace_back();
    partition.partition = request.key.partition;
    share::write_state_fields(request, partition);
    const auto reply = co_await links.call(broker, message, deadline);
    if (!reply || reply->message.results.empty() || reply->message.results.front().partitions.empty())
        co_return StateResult{.error = ErrorCode::network_exception};
    const auto& response = reply->message.results.front().partitions.front();
    StateResult result{.error = response.error_code};
    share::read_state_fields(response, result);
    co_return result;
}

Task<StateResult> call_broker(BrokerLinks& links, NodeId broker, const StateRequest& request,
                              runtime::TimePoint deadline) {
    switch (request.kind) {
        case StateRequest::Kind::initialize:
            return call_remote<protocol::InitializeShareGroupStateRequest>(links, broker, request, deadline);
        case StateRequest::Kind::read:
            return call_remote<protocol::ReadShareGroupStateRequest>(links, broker, request, deadline);
        case StateRequest::Kind::write:
            return call_remote<protocol::WriteShareGroupStateRequest>(links, broker, request, deadline);
        case StateRequest::Kind::remove:
            return call_remote<protocol::DeleteShareGroupStateRequest>(links, broker, request, deadline);
        case StateRequest::Kind::summarize:
            break;
    }
    return call_remote<protocol::ReadShareGroupStateSummaryRequest>(links, broker, request, deadline);
}

}  // namespace

ShareStateClient::Coordinator ShareStateClient::coordinator_of(const share::ShareKey& key) const {
    const metadata::TopicPtr topic = view_.image->find_topic(metadata::share_group_state_topic);
    if (topic == nullptr || topic->partitions.empty()) return {};
    const PartitionIndex index =
        coordinator::partition_of(key.to_string(), static_cast<std::int32_t>(topic->partitions.size()));
    const metadata::Partition* partition = topic->partitions.find(index);
    return {index, partition == nullptr ? no_node : partition->leader};
}

Task<StateResult> ShareStateClient::call(const StateRequest& request) {
    const NodeId leader = coordinator_of(request.key).leader;
    if (leader == no_node) co_return StateResult{.error = ErrorCode::coordinator_not_available};
    if (leader == self_) co_return co_await call_here(request);
    co_return co_await call_broker(links_, leader, request, runtime::after(shard_.now(), state_call_timeout));
}

Task<StateResult> ShareStateClient::call_here(const StateRequest& request) {
    const auto* found = coordinators_.find(coordinator_of(request.key).partition);
    if (found == nullptr) co_return StateResult{.error = ErrorCode::not_coordinator};
    const std::shared_ptr<ShareStateDriver> driver = *found;
    auto result = co_await driver->call<StateResult>(shard_, request, {});
    if (!result) co_return StateResult{.error = state_error(result.error())};
    co_return std::move(*result);
}

Task<StateResult> ShareStateClient::call_until(const StateRequest& request, runtime::TimePoint deadline) {
    for (runtime::Backoff backoff(std::chrono::milliseconds(10), std::chrono::milliseconds(250));;) {
        StateResult result = co_await call(request);
        const bool may_arrive_late =
            request.kind == StateRequest::Kind::initialize && result.error == ErrorCode::network_exception;
        const runtime::TimePoint next = runtime::after(shard_.now(), backoff.next());
        if (!share::is_transient(result.error) || may_arrive_late || next >= deadline) co_return result;
        co_await runtime::sleep_until(shard_, next);
    }
}

Task<std::vector<StateResult>> ShareStateClient::call_all(const std::vector<StateRequest>& requests,
                                                          runtime::TimePoint deadline) {
    std::vector<StateResult> results;
    while (results.size() < requests.size() && shard_.now() < deadline) {
        std::vector<Task<StateResult>> calls;
        for (std::size_t i = results.size(); i < requests.size() && calls.size() < max_parallel_state_calls; ++i)
            calls.push_back(call_until(requests[i], deadline));
        std::vector<StateResult> some = co_await runtime::all(shard_, std::move(calls));
        std::ranges::move(some, std::back_inserter(results));
    }
    results.resize(requests.size(), {.error = ErrorCode::coordinator_not_available});
    co_return results;
}

}  // namespace moldau::node
