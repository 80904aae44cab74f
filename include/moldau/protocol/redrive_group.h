#pragma once
// `moldau group redrive` stores its progress as the offsets of a consumer group. Coordinators never let these offsets
// expire, because the command would then send all dead letters again.

#include <string_view>

namespace moldau::protocol {

/// Follows the name of the share group.
inline constexpr std::string_view redrive_group_suffix = ".redrive";

}  // namespace moldau::protocol
