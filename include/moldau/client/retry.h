#pragma once
// Repeats a step until it is done. On the session's shard.

#include <chrono>
#include <functional>
#include <optional>
#include <string>

#include <moldau/client/session.h>

namespace moldau::client {

/// Says why a step is not done yet, such as "topic orders has no leader".
using WaitReason = std::string;

/// Runs `step` until it returns `nullopt` or a failure that is not retriable, and at least once. After `deadline` it
/// fails with FailureKind::timed_out, and the message is the last reason or that of the last failure.
runtime::Task<Outcome<>> retry_until(Session& session, runtime::TimePoint deadline,
                                     std::function<runtime::Task<Outcome<std::optional<WaitReason>>>()> step,
                                     runtime::Duration interval = std::chrono::milliseconds(200));

}  // namespace moldau::client
