#pragma once
// The variables of this process.

#include <map>
#include <string>

namespace moldau::posix {

std::map<std::string, std::string> environment_variables();

}  // namespace moldau::posix
