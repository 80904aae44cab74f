#include "refusal_log.h"

#include <utility>

#include <fmt/format.h>

#include <moldau/base/plural.h>

namespace moldau::net {

std::optional<std::string> RefusalLog::admit(runtime::TimePoint now, std::string line) {
    if (!window_begin_ || now - *window_begin_ >= window) {
        window_begin_ = now;
        written_ = 0;
    }
    if (written_ == lines_a_window) {
        ++left_out_;
        return std::nullopt;
    }
    ++written_;
    if (left_out_ > 0)
        line += fmt::format(" ({} not listed)", counted(std::exchange(left_out_, 0), "earlier refused connection is",
                                                        "earlier refused connections are"));
    return line;
}

}  // namespace moldau::net
