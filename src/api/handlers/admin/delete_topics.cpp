// DeleteTopics, by name or by id: decided by the controller.

#include <algorithm>
#include <iterator>
#include <map>
#include <set>
#include <string>

#include <moldau/metadata/enforced_settings.h>
#include <moldau/metadata/topic_name.h>
#include <moldau/protocol/messages/delete_topics.h>

#include "change_log.h"
#include "handlers.h"
#include "handlers/controller_call.h"
#include "handlers/refusals.h"
#include "mutation_quota.h"
#include "table_guard.h"

namespace moldau::api {
namespace {

using protocol::DeleteTopicsRequest;
using protocol::DeleteTopicsResponse;
using protocol::ErrorCode;

/// Clients of earlier versions do not know TOPIC_DELETION_DISABLED.
constexpr std::int16_t first_version_with_disabled_deletion = 3;

DeleteTopicsResponse::DeletableTopicResult refused(std::optional<protocol::Text> name, const TopicId& id,
                                                   ErrorCode error) {
    DeleteTopicsResponse::DeletableTopicResult told;
    told.name = std::move(name);
    told.topic_id = id;
    told.error_code = error;
    return told;
}

/// What the client may not see has no name in the answer.
std::optional<DeleteTopicsResponse::DeletableTopicResult> refusal_of(
    const Call& call, const metadata::Image& image, const DeleteTopicsRequest::DeleteTopicState& topic) {
    const metadata::TopicPtr known =
        topic.name ? image.find_topic(topic.name->view()) : image.find_topic(topic.topic_id);
    // The controller may know an id that this view lacks, so it must not pass unchecked.
    if (!topic.name && !known) return refused(std::nullopt, topic.topic_id, ErrorCode::unknown_topic_id);
    const std::string name = topic.name ? topic.name->str() : known->name;
    if (!call.allows(Operation::describe, ResourceType::topic, name))
        return refused(topic.name, topic.topic_id, ErrorCode::topic_authorization_failed);
    if (call.allows(Operation::remove, ResourceType::topic, name)) return std::nullopt;
    return refused(protocol::Text(name), topic.topic_id,
                   known ? ErrorCode::topic_authorization_failed : ErrorCode::unknown_topic_or_partition);
}

std::int64_t deleted_partitions(const metadata::Image& before, const DeleteTopicsResponse& response) {
    std::int64_t partitions = 0;
    for (const auto& result : response.responses)
        if (const metadata::TopicPtr topic = before.find_topic(result.topic_id);
            topic && result.error_code == ErrorCode::none)
            partitions += std::ssize(topic->partitions);
    return partitions;
}

/// Replaces the names of known topics by their ids, so that a request that arrives late or twice does not delete a
/// newer topic of the same name. Returns the replaced names. Topics that are named twice stay, for the controller to
/// reject.
std::map<TopicId, std::string> replace_names(const metadata::Image& image, DeleteTopicsRequest& request) {
    const auto id_of = [&image](const DeleteTopicsRequest::DeleteTopicState& topic) {
        const metadata::TopicPtr known = topic.name ? image.find_topic(topic.name->view()) : nullptr;
        return known && topic.topic_id.is_zero() ? known->id : topic.topic_id;
    };
    std::map<TopicId, int> mentions;
    for (const auto& topic : request.topics) ++mentions[id_of(topic)];
    std::map<TopicId, std::string> names;
    for (auto& topic : request.topics) {
        const TopicId id = id_of(topic);
        if (id == topic.topic_id || mentions[id] > 1) continue;
        names.emplace(id, topic.name->str());
        topic.name.reset();
        topic.topic_id = id;
    }
    return names;
}

/// Gives the results the form that they have for a request by name.
void restore_names(const std::map<TopicId, std::string>& names, DeleteTopicsResponse& response) {
    for (auto& result : response.responses) {
        const auto name = names.find(result.topic_id);
        if (name == names.end() || result.error_code == ErrorCode::none) continue;
        result.name = protocol::Text(name->second);
        result.topic_id = {};
        if (result.error_code != ErrorCode::unknown_topic_id) continue;
        result.error_code = ErrorCode::unknown_topic_or_partition;
        result.error_message = "This server does not host this topic-partition.";
    }
}

/// Stops the writes to the topics with tables, and lets the tables take all records. Moves the topics for which that
/// fails from the request to `results`. Returns the topics that may have `closure` now.
runtime::Task<std::vector<std::string>> keep_for_tables(
    Call& call, const metadata::Image& image, const std::string& closure, DeleteTopicsRequest& request,
    std::vector<DeleteTopicsResponse::DeletableTopicResult>& results) {
    const auto name_in = [&image](const DeleteTopicsRequest::DeleteTopicState& topic) {
        const metadata::TopicPtr known = image.find_topic(topic.topic_id);
        return topic.name ? topic.name->str() : known ? known->name : std::string();
    };
    std::set<std::string> names;
    for (const auto& topic : request.topics) names.insert(name_in(topic));
    std::vector<Removal> removals;
    for (const std::string& name : names)
        if (auto table = find_guarded_table(call, name); table && !metadata::is_protected(image, name))
            removals.push_back({std::move(*table)});
    // Writes go on during the first flush, so that a table that is stuck or far behind delays no producer.
    const runtime::Duration timeout = patience_of(request.timeout_ms);
    TableRefusals refusals = co_await save_in_tables(call, removals, timeout);
    const auto is_refused = [&refusals](const Removal& each) { return refusals.contains(each.table.topic); };
    std::erase_if(removals, is_refused);
    std::vector<std::string> closed;
    for (Removal& each : removals) {
        each.closure = closure;
        closed.push_back(each.table.topic);
    }
    const TableRefusals still_open = co_await set_closure(call.shell.node, call.shard(), closed, closure, timeout / 4);
    for (const auto& [topic, reason] : still_open)
        refusals[topic] = "Writes cannot be stopped for the last flush of the topic's table: " + reason;
    std::erase_if(removals, is_refused);
    TableRefusals unsaved = co_await save_in_tables(call, std::move(removals), timeout / 2);
    refusals.merge(unsaved);
    for (auto& topic : request.topics)
        if (std::ranges::binary_search(closed, name_in(topic))) topic.closure = protocol::Text::borrow(closure);
    std::erase_if(request.topics, [&](const auto& topic) {
        const auto refusal = refusals.find(name_in(topic));
        if (refusal == refusals.end()) return false;
        results.push_back(refused(protocol::Text(refusal->first), topic.topic_id, ErrorCode::policy_violation));
        results.back().error_message = protocol::error_text(refusal->second);
        return true;
    });
    co_return closed;
}

}  // namespace

Answer<DeleteTopicsResponse> delete_topics(Call& call, DeleteTopicsRequest& request) {
    const auto image = call.shell.node.view(call.shard()).image;
    for (const protocol::Text& name : request.topic_names) request.topics.emplace_back().name = name;
    request.topic_names.clear();

    std::vector<DeleteTopicsResponse::DeletableTopicResult> not_allowed;
    const bool may_delete_all = call.allows_quietly(Operation::remove, ResourceType::cluster, cluster_resource);
    std::erase_if(request.topics, [&](const auto& topic) {
        const metadata::TopicPtr by_id = image->find_topic(topic.topic_id);
        const bool is_guarded = (topic.name && topic.name->view() == metadata::remote_metadata_topic) ||
                                (by_id && by_id->name == metadata::remote_metadata_topic);
        if (may_delete_all && !is_guarded) return false;
        auto refusal = refusal_of(call, *image, topic);
        if (!refusal) return false;
        not_allowed.push_back(std::move(*refusal));
        return true;
    });
    const std::string closure = fmt::to_string(call.shard().clock().wall_time().value());
    std::vector<std::string> closed = co_await keep_for_tables(call, *image, closure, request, not_allowed);
    constexpr std::int16_t first_strict_version = 5;
    DeleteTopicsRequest by_id = request;
    std::map<TopicId, std::string> names;
    // The view of a controller may be older than that of the broker that has forwarded the request.
    if (!call.shell.node.is_controller_listener(call.peer().listener)) names = replace_names(*image, by_id);
    auto answer = co_await decide_mutation(call, by_id, first_strict_version, &deleted_partitions);
    if (answer) restore_names(names, *answer);
    log_deletion(call, request, answer);
    // The table's writer ends a closure that is missed here.
    std::erase_if(closed, [&](const std::string& name) { return metadata::closure_of(call.image(), name) != closure; });
    co_await set_closure(call.shell.node, call.shard(), std::move(closed), "", patience_of(request.timeout_ms) / 8);
    DeleteTopicsResponse response;
    if (answer) {
        response = std::move(*answer);
    } else {
        for (const auto& topic : request.topics)
            response.responses.push_back(refused(topic.name, topic.topic_id, error_of(answer.error())));
    }
    if (call.version() < first_version_with_disabled_deletion) {
        for (auto& result : response.responses)
            if (result.error_code == ErrorCode::topic_deletion_disabled) result.error_code = ErrorCode::invalid_request;
    }
    std::ranges::move(not_allowed, std::back_inserter(response.responses));
    co_return response;
}

}  // namespace moldau::api
