#pragma once
// Removes the secrets that can be recognised in any text, before it is logged or shown. Pure.

#include <string>
#include <string_view>

namespace moldau {

/// Returns `text` with "(hidden)" in place of the contents of its PEM private keys, and of the logins and queries of
/// its URLs. A URL has a scheme, or follows the name of a setting for one, as in "a.b.url=".
std::string redacted(std::string_view text);

}  // namespace moldau
