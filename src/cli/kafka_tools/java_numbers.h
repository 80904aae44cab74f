#pragma once
// Numbers as Java prints them. Pure.

#include <array>
#include <charconv>
#include <cmath>
#include <concepts>
#include <string>

#include <fmt/format.h>

namespace moldau::cli {

/// Returns the text of Double.toString() or Float.toString(): 1024.0, 1.048576E7.
template <std::floating_point Number>
std::string java_number_text(Number value) {
    if (std::isnan(value)) return "NaN";
    if (std::isinf(value)) return value > 0 ? "Infinity" : "-Infinity";
    const auto with_point = [](const std::string& digits) { return digits.contains('.') ? digits : digits + ".0"; };
    const Number size = std::abs(value);
    if (size == 0 || (size >= static_cast<Number>(1e-3) && size < static_cast<Number>(1e7)))
        return with_point(fmt::to_string(value));
    std::array<char, 32> buffer{};
    char* const end =
        std::to_chars(buffer.data(), buffer.data() + buffer.size(), value, std::chars_format::scientific).ptr;
    const std::string text(buffer.data(), end);
    const std::size_t mark = text.find('e');
    return fmt::format("{}E{}", with_point(text.substr(0, mark)), std::stoi(text.substr(mark + 1)));
}

}  // namespace moldau::cli
