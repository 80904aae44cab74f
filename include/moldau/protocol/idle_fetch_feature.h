#pragma once
// Moldau's extension of Fetch: a leader responds to a follower's waiting Fetch as soon as another request arrives on
// that connection, or a log start moves. An idle follower can therefore let its fetches wait long.

#include <string_view>

namespace moldau::protocol {

/// ApiVersions lists this feature only for other nodes.
inline constexpr std::string_view idle_fetch_feature = "moldau.idle.fetch";

}  // namespace moldau::protocol
