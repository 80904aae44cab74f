#pragma once
// Does the work that a group coordinator has returned: calls the share coordinators, and reports the result to the
// group coordinator. On the connection's shard.

#include <map>
#include <string_view>

#include <moldau/coordinator/share_group_requests.h>
#include <moldau/share/sessions.h>

#include "handlers/groups/group_call.h"

namespace moldau::api {

/// How long a request waits for share coordinators that move or load.
inline constexpr runtime::Duration share_state_timeout = std::chrono::seconds(5);

using ShareErrors = std::map<share::TopicPartition, protocol::ErrorCode>;
using StartOffsets = std::map<share::TopicPartition, Offset>;

/// Initializes the partitions of `work`, and creates __share_group_state if it is missing. A partition without an entry
/// in `starts` begins where the group's settings say. Returns the error of each partition.
runtime::Task<ShareErrors> initialize_share_state(Call& call, std::string_view group_id,
                                                  const coordinator::ShareWork& work, const StartOffsets& starts);

/// Deletes the state of the topics of `work`. Returns the error of each topic.
runtime::Task<std::map<TopicId, protocol::ErrorCode>> delete_share_state(Call& call, std::string_view group_id,
                                                                         const coordinator::ShareWork& work);

/// Asks the group's coordinator, and puts its absence into ShareWork::error.
template <class Request>
runtime::Task<coordinator::ShareWork> ask_for_share_work(Call& call, const Request& request) {
    auto work = co_await ask_group<coordinator::ShareWork>(call, request.group_id, request);
    if (!work) co_return coordinator::ShareWork{.error = work.error()};
    co_return std::move(*work);
}

/// Returns the standard message of an error; nullopt for none.
inline std::optional<protocol::Text> standard_message(protocol::ErrorCode error) {
    if (error == protocol::ErrorCode::none) return std::nullopt;
    return protocol::Text::borrow(protocol::message_of(error));
}

/// Sets the error and the message of a response, or of a part of one.
template <class Response>
void set_share_error(Response& response, protocol::ErrorCode error, std::string_view message = {}) {
    response.error_code = error;
    response.error_message = message.empty() ? standard_message(error) : protocol::error_text(message);
}

}  // namespace moldau::api
