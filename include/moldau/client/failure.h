#pragma once
// How an operation fails: a kind, and a sentence for people that names what was wrong, the value, and what to do.

#include <expected>
#include <optional>
#include <string>
#include <string_view>

#include <moldau/base/result.h>
#include <moldau/client/advisor.h>
#include <moldau/client/failure_kind.h>
#include <moldau/protocol/error_code.h>
#include <moldau/protocol/text.h>

namespace moldau::cli {

struct Failure {
    FailureKind code = FailureKind::other;
    std::string message;
    bool retriable = false;  ///< the same request may succeed a little later
};

template <class T = void>
using Outcome = std::expected<T, Failure>;

inline std::unexpected<Failure> failed(FailureKind code, std::string message) {
    return std::unexpected(Failure{code, std::move(message)});
}

FailureKind failure_kind_of(protocol::ErrorCode error);

/// The broker's answer about `what` ("topic 'orders'"): its own message where it sent one, else the code's.
/// Requests that create topics, assign replicas or write records pass their `advisor`.
Failure failure_of(protocol::ErrorCode error, std::string_view what,
                   const std::optional<protocol::Text>& message = std::nullopt, Advisor advisor = no_advice);

/// Returns that failure, unless `error` is none.
Outcome<> check_error(protocol::ErrorCode error, std::string_view what,
                      const std::optional<protocol::Text>& message = std::nullopt);

/// Returns the failure of the first of a response's `results` that has an error.
template <class Results>
Outcome<> check_results(const Results& results, std::string_view what) {
    for (const auto& result : results) MOLDAU_CHECK(check_error(result.error_code, what, result.error_message));
    return {};
}

/// Why, without what it was about.
std::string reason_of(protocol::ErrorCode error, const std::optional<protocol::Text>& message = std::nullopt);

/// A failure of this machine: files, network, what was read from them.
Failure failure_of(const Error& error);

/// Returns a message with its control characters as escapes, except line feeds: names come from the user and brokers.
std::string visible(std::string_view message);

/// A topic has at least one partition, and they are numbered from 0 on.
std::unexpected<Failure> no_such_partition(std::string_view topic, std::int32_t index, std::size_t count);

}  // namespace moldau::cli

// The names that the command line and the client use.
#define CLI_CO_TRY MOLDAU_CO_TRY
#define CLI_CO_CHECK MOLDAU_CO_CHECK
