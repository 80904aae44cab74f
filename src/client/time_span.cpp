#include <fmt/format.h>

#include <moldau/client/time_span.h>

namespace moldau::client {

std::string time_span_text(std::int64_t ms) {
    if (ms < 0) return "-" + time_span_text(-ms);
    if (ms < 1000) return fmt::format("{}ms", ms);
    struct Unit {
        std::int64_t seconds;
        char letter;
    };
    static constexpr Unit units[] = {{86'400, 'd'}, {3600, 'h'}, {60, 'm'}, {1, 's'}};
    std::int64_t left = ms / 1000;
    std::string text;
    for (const Unit& unit : units) {
        const std::int64_t count = left / unit.seconds;
        left %= unit.seconds;
        const bool is_second = !text.empty();
        if (count > 0) text += fmt::format("{}{}{}", is_second ? " " : "", count, unit.letter);
        if (is_second) break;
    }
    return text;
}

}  // namespace moldau::client
