#pragma once

#include <string_view>

namespace moldau {

/// CMakeLists.txt reads this line.
inline constexpr std::string_view program_version = "0.6.0";

/// Returns the abbreviated commit of the sources, or "unknown". Defined in the library moldau_commit.
std::string_view build_commit();

}  // namespace moldau
