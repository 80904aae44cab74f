#pragma once
// The files of web/ and Chart.js, which embed.cmake builds into the program.

#include <span>

namespace moldau::console {

struct Asset {
    const char* path;  ///< such as "/pages/topics.js"
    const char* begin;
    const char* end;
    const char* tag;  ///< a hash of the content
};

std::span<const Asset> embedded_assets();

}  // namespace moldau::console
