#pragma once
// An error of one item of a request, as answers carry it.

#include <optional>
#include <string>

#include <moldau/protocol/error_code.h>
#include <moldau/protocol/text.h>

namespace moldau::controller {

struct ApiError {
    protocol::ErrorCode code = protocol::ErrorCode::none;
    std::optional<std::string> message;

    bool is_error() const { return code != protocol::ErrorCode::none; }
};

/// Returns its message, if any, cut where it is too long for a response.
inline std::optional<protocol::Text> error_text(const ApiError& error) {
    if (!error.message) return std::nullopt;
    return protocol::error_text(*error.message);
}

}  // namespace moldau::controller
