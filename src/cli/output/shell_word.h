#pragma once

#include <string>
#include <string_view>

namespace moldau::cli {

/// Returns the text in single quotes, as bash, zsh and fish read them.
inline std::string shell_word(std::string_view text) {
    std::string word = "'";
    for (const char each : text) word += each == '\'' ? "'\\''" : std::string(1, each);
    return word + "'";
}

}  // namespace moldau::cli
