#pragma once
// The names that ACLs have for the groups of a user.

#include <string_view>

namespace moldau::metadata {

inline constexpr std::string_view group_principal_prefix = "Group:";
/// Stands for the groups of a token that lacks their claim. The Deny of every group applies to it, and no Allow.
inline constexpr std::string_view unknown_groups = "Group:(unknown)";

}  // namespace moldau::metadata
