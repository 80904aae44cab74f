#pragma once
// Removes the secrets that can be recognised in any text, before it is logged or shown. Pure.

#include <string>
#include <string_view>

namespace moldau {

/// Returns `text` with "(hidden)" in place of the logins in its URLs and of the contents of its PEM private keys.
std::string redacted(std::string_view text);

}  // namespace moldau
