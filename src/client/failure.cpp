#include <fmt/format.h>

#include <moldau/client/failure.h>

namespace moldau::cli {

using protocol::ErrorCode;

namespace {

/// What the user can do about it; empty where the message says enough.
std::string_view advice(ErrorCode error) {
    switch (error) {
        case ErrorCode::unknown_topic_or_partition:
            return "'moldau topic list' lists the topics";
        case ErrorCode::group_id_not_found:
            return "'moldau group list' lists the groups";
        case ErrorCode::transactional_id_not_found:
            return "'moldau txn list' lists the transactions";
        case ErrorCode::non_empty_group:
            return "stop its members first";
        case ErrorCode::group_subscribed_to_topic:
            return "stop the members that read it first";
        case ErrorCode::topic_authorization_failed:
        case ErrorCode::group_authorization_failed:
        case ErrorCode::cluster_authorization_failed:
        case ErrorCode::transactional_id_authorization_failed:
            return "ask for an ACL that allows it";
        case ErrorCode::not_enough_replicas:
        case ErrorCode::not_enough_replicas_after_append:
            return "fewer replicas are in sync than min.insync.replicas asks for";
        case ErrorCode::kafka_storage_error:
            return "the broker's log names the cause";
        default:
            return {};
    }
}

}  // namespace

FailureKind failure_kind_of(ErrorCode error) {
    switch (error) {
        case ErrorCode::none:
            return FailureKind::none;
        case ErrorCode::unknown_topic_or_partition:
        case ErrorCode::unknown_topic_id:
        case ErrorCode::group_id_not_found:
        case ErrorCode::transactional_id_not_found:
        case ErrorCode::resource_not_found:
        case ErrorCode::broker_id_not_registered:
        case ErrorCode::voter_not_found:
            return FailureKind::not_found;
        case ErrorCode::topic_already_exists:
        case ErrorCode::duplicate_resource:
        case ErrorCode::duplicate_voter:
            return FailureKind::exists;
        case ErrorCode::topic_authorization_failed:
        case ErrorCode::group_authorization_failed:
        case ErrorCode::cluster_authorization_failed:
        case ErrorCode::transactional_id_authorization_failed:
        case ErrorCode::sasl_authentication_failed:
        case ErrorCode::illegal_sasl_state:
            return FailureKind::denied;
        case ErrorCode::request_timed_out:
            return FailureKind::timed_out;
        default:
            return FailureKind::other;
    }
}

std::string reason_of(ErrorCode error, const std::optional<protocol::Text>& message) {
    std::string_view reason = message && !message->view().empty() ? message->view() : protocol::message_of(error);
    // Of brokers' words for this the user has no use: whoever asked was sent to the right one.
    if (error == ErrorCode::unknown_topic_or_partition) reason = "it does not exist";
    if (reason.ends_with('.')) reason.remove_suffix(1);
    std::string text = fmt::format("{} ({})", reason, protocol::name_of(error));
    // Moldau gives this code for several passing obstacles, and names them.
    const bool is_explained = error == ErrorCode::not_enough_replicas && message && !message->view().empty();
    if (const std::string_view hint = advice(error); !hint.empty() && !is_explained) text += fmt::format("; {}", hint);
    return text;
}

Failure failure_of(ErrorCode error, std::string_view what, const std::optional<protocol::Text>& message,
                   Advisor advisor) {
    std::string text = fmt::format("{}: {}", what, reason_of(error, message));
    if (error == ErrorCode::topic_already_exists) text += advisor(Cause::topic_exists);
    // The same code also rejects a move that leaves too few replicas, and its message then has the remedy.
    if (error == ErrorCode::invalid_replication_factor && !text.contains("min.insync.replicas"))
        text += advisor(Cause::invalid_replication_factor);
    if (error == ErrorCode::message_too_large) text += advisor(Cause::batch_too_large);
    return {failure_kind_of(error), std::move(text), protocol::is_retriable(error)};
}

Outcome<> check_error(ErrorCode error, std::string_view what, const std::optional<protocol::Text>& message) {
    if (error == ErrorCode::none) return {};
    return std::unexpected(failure_of(error, what, message));
}

Failure failure_of(const Error& error) {
    switch (error.code) {
        case Errc::not_found:
            return {FailureKind::not_found, error.message};
        case Errc::exists:
            return {FailureKind::exists, error.message};
        case Errc::timed_out:
            return {FailureKind::timed_out, error.message, true};
        case Errc::closed:
        case Errc::io:
            return {FailureKind::other, error.message, true};
        default:
            return {FailureKind::other, error.message};
    }
}

std::string visible(std::string_view message) {
    std::string text;
    for (const char c : message) {
        const auto code = static_cast<unsigned char>(c);
        const bool is_control = code < ' ' || code == 0x7F;
        if (c == '\r')
            text += "\\r";
        else if (c == '\t')
            text += "\\t";
        else if (is_control && c != '\n')
            text += fmt::format("\\x{:02X}", code);
        else
            text += c;
    }
    return text;
}

std::unexpected<Failure> no_such_partition(std::string_view topic, std::int32_t index, std::size_t count) {
    return failed(FailureKind::not_found,
                  fmt::format("topic '{}' has no partition {}; it has {}", topic, index,
                              count == 1 ? "one: 0" : fmt::format("{}: 0 to {}", count, count - 1)));
}

}  // namespace moldau::cli
