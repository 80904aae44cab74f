#include <fmt/format.h>

#include <moldau/client/coordinators.h>
#include <moldau/protocol/messages/find_coordinator.h>

namespace moldau::client {

using protocol::ErrorCode;
using protocol::Text;
using runtime::Task;

bool is_for_another_try(ErrorCode error) {
    return error == ErrorCode::coordinator_not_available || error == ErrorCode::not_coordinator ||
           error == ErrorCode::coordinator_load_in_progress;
}

Coordinators::Coordinators(Session& session, CoordinatorKind kind, Outage::Notify notice)
    : session_(session), kind_(kind), outage_(session.shard(), std::move(notice)) {}

std::string Coordinators::name_of(const std::string& key) const {
    return fmt::format("{} '{}'", kind_ == CoordinatorKind::group ? "group" : "transactional id", key);
}

Task<bool> Coordinators::may_try_again(Failure failure, runtime::TimePoint began, runtime::Duration pause) {
    outage_.failed(std::move(failure.message));
    runtime::Shard& shard = session_.shard();
    const runtime::TimePoint deadline = runtime::after(began, patience_.value_or(session_.timeout()));
    if (!failure.retriable || shard.now() >= deadline) {
        outage_.end();
        co_return false;
    }
    co_await runtime::sleep_until(shard, runtime::after(shard.now(), pause));
    co_return true;
}

Task<Outcome<NodeId>> Coordinators::find(std::string key) {
    if (const auto known = nodes_.find(key); known != nodes_.end()) co_return known->second;
    protocol::FindCoordinatorRequest request;
    request.key_type = static_cast<std::int8_t>(kind_);
    request.key = Text::borrow(key);                        // up to version 3
    request.coordinator_keys.push_back(Text::borrow(key));  // from version 4
    CLI_CO_TRY(answer, co_await session_.call(request));
    NodeId node = answer->node_id;
    ErrorCode error = answer->error_code;
    std::optional<Text> message = answer->error_message;
    if (!answer->coordinators.empty()) {
        node = answer->coordinators.front().node_id;
        error = answer->coordinators.front().error_code;
        message = answer->coordinators.front().error_message;
    }
    CLI_CO_CHECK(check_error(error, fmt::format("the coordinator of {}", name_of(key)), message));
    CLI_CO_CHECK(co_await refresh_brokers());
    nodes_[key] = node;
    co_return node;
}

Task<Outcome<>> Coordinators::refresh_brokers() {
    std::vector<std::string> no_topics;
    co_return co_await session_.refresh(std::move(no_topics));
}

}  // namespace moldau::client
