#pragma once
// Moldau's extension of ApiVersions: a broker that is cut off, stalled or fenced lets Moldau's own client know it. The
// client then prefers another broker, because this one's metadata may be outdated.

#include <string_view>

namespace moldau::protocol {

inline constexpr std::string_view lease_ended_feature = "moldau.lease.ended";
/// The feature is listed only for clients with this software name.
inline constexpr std::string_view own_software_name = "moldau";

}  // namespace moldau::protocol
