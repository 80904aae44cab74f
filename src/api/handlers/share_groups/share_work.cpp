#include "share_work.h"

#include <algorithm>

#include <moldau/base/log.h>
#include <moldau/node/shares.h>

#include "internal_topics.h"
#include "share_handlers.h"

namespace moldau::api {
namespace {

using protocol::ErrorCode;
using runtime::Task;
using share::StateRequest;

std::vector<StateRequest> requests_for(StateRequest::Kind kind, std::string_view group_id,
                                       const coordinator::ShareWork& work) {
    std::vector<StateRequest> requests;
    for (const auto& [id, topic] : work.topics)
        for (const PartitionIndex index : topic.partitions)
            requests.push_back({.kind = kind, .key = {std::string(group_id), id, index}, .state_epoch = work.epoch});
    return requests;
}

Task<ShareErrors> send_all(Call& call, const std::vector<StateRequest>& requests) {
    const auto results = co_await call.shell.node.shares()
                             .state(call.shard())
                             .call_all(requests, runtime::after(call.shard().now(), share_state_timeout));
    ShareErrors errors;
    for (std::size_t i = 0; i < requests.size(); ++i) {
        const ErrorCode error = results[i].error;
        // Clients would take these for errors of the group's coordinator.
        errors[{requests[i].key.topic, requests[i].key.partition}] =
            share::is_transient(error) ? ErrorCode::coordinator_not_available : error;
    }
    co_return errors;
}

bool has_state_topic(const Call& call) {
    return call.image().find_topic(metadata::share_group_state_topic) != nullptr;
}

}  // namespace

Task<ShareErrors> initialize_share_state(Call& call, std::string_view group_id, const coordinator::ShareWork& work,
                                         const StartOffsets& starts) {
    if (!has_state_topic(call)) co_await create_internal_topic(call, metadata::share_group_state_topic);
    std::vector<StateRequest> requests = requests_for(StateRequest::Kind::initialize, group_id, work);
    for (StateRequest& request : requests) {
        if (work.grown_topics.contains(request.key.topic)) request.start = Offset(0);
        if (const auto found = starts.find({request.key.topic, request.key.partition}); found != starts.end())
            request.start = found->second;
    }
    ShareErrors errors = co_await send_all(call, requests);

    // A topic counts only as a whole. Otherwise the next attempt would take its other partitions for new ones, and
    // begin them at offset 0.
    coordinator::FinishShareWork finish{.group_id = std::string(group_id), .epoch = work.epoch};
    finish.initialized = work.topics;
    std::map<TopicId, ErrorCode> failures;
    for (const auto& [name, error] : errors) {
        if (error == ErrorCode::none || finish.initialized.erase(name.first) == 0) continue;
        failures[name.first] = error;
        log::warn("share group {} cannot initialize {}-{}: {}", group_id, work.topics.at(name.first).name, name.second,
                  error);
    }
    finish.has_failures = !failures.empty();
    const coordinator::ShareWork finished = co_await ask_for_share_work(call, finish);
    for (auto& [name, error] : errors)
        if (error == ErrorCode::none) error = failures.contains(name.first) ? failures[name.first] : finished.error;
    co_return errors;
}

Task<std::map<TopicId, ErrorCode>> delete_share_state(Call& call, std::string_view group_id,
                                                      const coordinator::ShareWork& work) {
    std::map<TopicId, ErrorCode> errors;
    if (work.topics.empty()) co_return errors;
    for (const auto& [id, topic] : work.topics) errors[id] = ErrorCode::none;
    if (has_state_topic(call)) {
        const std::vector<StateRequest> requests = requests_for(StateRequest::Kind::remove, group_id, work);
        const ShareErrors of_partitions = co_await send_all(call, requests);
        for (const auto& [name, error] : of_partitions)
            if (error != ErrorCode::none) errors[name.first] = error;
    }
    coordinator::FinishShareWork finish{.group_id = std::string(group_id), .epoch = work.epoch};
    for (const auto& [id, error] : errors)
        if (error == ErrorCode::none) finish.deleted.insert(id);
    finish.has_failures = finish.deleted.size() < errors.size();
    const coordinator::ShareWork finished = co_await ask_for_share_work(call, finish);
    for (const TopicId& id : finish.deleted) errors[id] = finished.error;
    co_return errors;
}

Task<ErrorCode> delete_share_state_of(Call& call, std::string_view group_id) {
    if (!has_state_topic(call)) co_return ErrorCode::none;
    const coordinator::BeginShareDeletion begin{std::string(group_id), std::nullopt};
    const coordinator::ShareWork work = co_await ask_for_share_work(call, begin);
    if (work.error != ErrorCode::none)
        co_return work.error == ErrorCode::group_id_not_found ? ErrorCode::none : work.error;
    const auto errors = co_await delete_share_state(call, group_id, work);
    const auto failed = std::ranges::find_if(errors, [](const auto& each) { return each.second != ErrorCode::none; });
    co_return failed == errors.end() ? ErrorCode::none : failed->second;
}

}  // namespace moldau::api
