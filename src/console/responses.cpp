#include "responses.h"

namespace moldau::console {
namespace {

bool is_cli_advice(std::string_view clause) {
    return clause.starts_with("--") || clause.contains(" --") || clause.contains("'moldau ");
}

}  // namespace

http::Response json_response(Json& json) {
    return {.body = json.take(), .content_type = "application/json", .headers = {{"Cache-Control", "no-store"}}};
}

http::Response done_response() {
    Json json;
    return json_response(json.begin_object().end_object());
}

http::Response error_response(unsigned status, std::string_view message) {
    Json json;
    http::Response response = json_response(json.begin_object().field("message", message).end_object());
    response.status = status;
    return response;
}

http::Response error_response(const client::Failure& failure) {
    return error_response(status_of(failure), message_of(failure));
}

unsigned status_of(const client::Failure& failure) {
    switch (failure.code) {
        case client::FailureKind::invalid:
            return 400;
        case client::FailureKind::denied:
            return 403;
        case client::FailureKind::not_found:
            return 404;
        case client::FailureKind::exists:
            return 409;
        case client::FailureKind::unreachable:
            return 503;
        case client::FailureKind::timed_out:
            return 504;
        default:
            return failure.retriable ? 503 : 422;
    }
}

std::string message_of(const client::Failure& failure) {
    constexpr std::string_view separator = "; ";
    std::string_view message = failure.message;
    if (failure.code == client::FailureKind::invalid) return failure.message;
    for (std::size_t at = message.rfind(separator); at != std::string_view::npos; at = message.rfind(separator)) {
        if (!is_cli_advice(message.substr(at + separator.size()))) break;
        message = message.substr(0, at);
    }
    return std::string(message);
}

std::optional<std::string> offset_text(std::optional<Offset> offset) {
    return offset ? std::optional(std::to_string(offset->value())) : std::nullopt;
}

Json& write_partition(Json& json, const client::TopicPartition& partition) {
    return json.field("topic", partition.topic).field("partition", partition.partition);
}

}  // namespace moldau::console
