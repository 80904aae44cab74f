// OffsetCommit: how far a group has come.

#include "group_call.h"
#include "handlers.h"
#include "handlers/admin/mirror_rules.h"
#include "handlers/known_partitions.h"

namespace moldau::api {
namespace {

using protocol::ErrorCode;
using protocol::OffsetCommitRequest;
using protocol::OffsetCommitResponse;

using AnsweredCommits = AnsweredTopics<std::vector<OffsetCommitResponse::OffsetCommitResponseTopic>>;

/// An offset is too large for the topic as it stands.
ErrorCode commit_error(ErrorCode error) {
    return error == ErrorCode::unknown_server_error ? ErrorCode::invalid_commit_offset_size : error;
}

}  // namespace

Answer<OffsetCommitResponse> offset_commit(Call& call, OffsetCommitRequest& request) {
    OffsetCommitResponse response;
    const bool by_id = call.version() >= first_offsets_version_by_id;
    AnsweredCommits answer(response.topics, by_id);
    if (!call.allows(Operation::read, ResourceType::group, request.group_id)) {
        refuse_all(answer, request, ErrorCode::group_authorization_failed);
        co_return response;
    }
    if (by_id) resolve_ids(call, request, answer);
    keep_known_partitions(call, request.topics, answer);
    // A round of a mirror may have begun before the promotion.
    if (is_of_mirror(call))
        std::erase_if(request.topics, [&](const auto& topic) {
            if (is_copy(metadata::mirror_topic_of(call.image(), topic.name).state)) return false;
            answer.refuse(topic, ErrorCode::policy_violation);
            return true;
        });
    if (request.topics.empty()) co_return response;
    auto answered = co_await ask_group<OffsetCommitResponse>(call, request.group_id, request);
    if (answered) {
        answer.append(std::move(answered->topics));
    } else {
        refuse_all(answer, request, commit_error(answered.error()));
    }
    co_return response;
}

}  // namespace moldau::api
