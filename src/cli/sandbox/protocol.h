#pragma once
// The messages between a sandbox and its node commands. A request is a verb and the ids of nodes. A response is the
// number of an Errc and its message, or "ok" and the sandbox's state. Pure.

#include <string>

#include "sandbox/plans.h"
#include "sandbox/state.h"

namespace moldau::cli {

std::string encode_sandbox_request(const SandboxControl& request);
SandboxControl decode_sandbox_request(std::string_view text);

std::string encode_sandbox_response(const Result<>& result, const SandboxState& state);
Result<SandboxState> decode_sandbox_response(std::string_view text);

}  // namespace moldau::cli
