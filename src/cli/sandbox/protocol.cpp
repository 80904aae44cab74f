#include "sandbox/protocol.h"

#include <sstream>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <moldau/base/number.h>

namespace moldau::cli {

std::string encode_sandbox_request(const SandboxControl& request) {
    return fmt::format("{} {}", request.verb, fmt::join(request.nodes, " "));
}

SandboxControl decode_sandbox_request(std::string_view text) {
    std::istringstream words{std::string(text)};
    SandboxControl request;
    words >> request.verb;
    for (int node = 0; words >> node;) request.nodes.push_back(node);
    return request;
}

std::string encode_sandbox_response(const Result<>& result, const SandboxState& state) {
    if (result) return "ok " + state.encode();
    return fmt::format("{} {}", static_cast<int>(result.error().code), result.error().message);
}

Result<SandboxState> decode_sandbox_response(std::string_view text) {
    const std::string_view first = text.substr(0, text.find(' '));
    const std::string_view rest = text.substr(std::min(first.size() + 1, text.size()));
    if (const auto code = parse_number<int>(first)) return fail(static_cast<Errc>(*code), std::string(rest));
    return SandboxState::decode(rest);
}

}  // namespace moldau::cli
