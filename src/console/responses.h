#pragma once
// The responses of the API. Offsets are strings in them, because JavaScript's numbers have only 53 bits. Pure.

#include <optional>
#include <string>
#include <vector>

#include <moldau/base/json.h>
#include <moldau/client/failure.h>
#include <moldau/client/topic_partition.h>
#include <moldau/http/message.h>

namespace moldau::console {

http::Response json_response(Json& json);
/// Returns `{}`, for a change that has been made.
http::Response done_response();
http::Response error_response(unsigned status, std::string_view message);
http::Response error_response(const client::Failure& failure);

unsigned status_of(const client::Failure& failure);
/// Returns the message without its advice on commands and flags, which is for users of the CLI.
std::string message_of(const client::Failure& failure);

std::optional<std::string> offset_text(std::optional<Offset> offset);
/// Writes the fields `topic` and `partition`.
Json& write_partition(Json& json, const client::TopicPartition& partition);

}  // namespace moldau::console
