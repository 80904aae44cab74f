#pragma once
// Reads a whole document from standard input.

#include <string>

#include <moldau/cli/cli.h>

namespace moldau::cli {

/// Reads to the end of the input, or until the result is larger than `max_bytes`.
inline Result<std::string> read_standard_input(Terminal& terminal, std::size_t max_bytes) {
    std::string text;
    Bytes chunk(64 << 10);
    while (text.size() <= max_bytes) {
        MOLDAU_TRY(size, terminal.read_input(chunk));
        if (size == 0) break;
        text += moldau::text_of(ByteView(chunk).first(size));
    }
    return text;
}

}  // namespace moldau::cli
