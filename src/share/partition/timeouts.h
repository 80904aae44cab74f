#pragma once
// The times by which a share partition goes.

#include <chrono>

#include <moldau/runtime/time.h>

namespace moldau::share {

/// An acknowledgement gets REQUEST_TIMED_OUT after it, and nothing is acquired while a write takes longer.
inline constexpr runtime::Duration write_timeout = std::chrono::seconds(5);
inline constexpr runtime::Duration first_retry_pause = std::chrono::milliseconds(10);
inline constexpr runtime::Duration longest_retry_pause = std::chrono::milliseconds(500);
/// How long fetches get the error of a failed load before the next attempt.
inline constexpr runtime::Duration failure_lifetime = std::chrono::seconds(1);
/// An unused share partition is dropped after it.
inline constexpr runtime::Duration idle_lifetime = std::chrono::minutes(2);
/// A woken fetch may end or fill up elsewhere before it gets here. The next ones are woken after this time.
inline constexpr runtime::Duration wake_interval = std::chrono::milliseconds(10);

}  // namespace moldau::share
