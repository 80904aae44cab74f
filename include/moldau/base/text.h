#pragma once
// Trims, checks and changes the case of text. All know only ASCII, whatever the locale. Pure.

#include <algorithm>
#include <string>
#include <string_view>

namespace moldau {

/// Returns `text` without `blanks` at its ends.
constexpr std::string_view trimmed(std::string_view text, std::string_view blanks = " \t\r\n\f\v") {
    const std::size_t first = text.find_first_not_of(blanks);
    if (first == std::string_view::npos) return {};
    return text.substr(first, text.find_last_not_of(blanks) - first + 1);
}

constexpr char lower_letter(char letter) {
    return letter >= 'A' && letter <= 'Z' ? static_cast<char>(letter - 'A' + 'a') : letter;
}

inline std::string lower_case(std::string_view text) {
    std::string lower(text);
    for (char& letter : lower) letter = lower_letter(letter);
    return lower;
}

inline std::string upper_case(std::string_view text) {
    std::string upper(text);
    for (char& letter : upper)
        if (letter >= 'a' && letter <= 'z') letter = static_cast<char>(letter - 'a' + 'A');
    return upper;
}

/// Returns "producer_id" for "producerId" or "ProducerId".
inline std::string snake_case(std::string_view name) {
    std::string snake;
    for (const char letter : name) {
        if (letter != lower_letter(letter) && !snake.empty()) snake += '_';
        snake += lower_letter(letter);
    }
    return snake;
}

/// Compares two words without regard to case.
constexpr bool is_same_word(std::string_view a, std::string_view b) {
    return std::ranges::equal(a, b, {}, lower_letter, lower_letter);
}

constexpr bool is_letter_or_digit(char c) {
    return (lower_letter(c) >= 'a' && lower_letter(c) <= 'z') || (c >= '0' && c <= '9');
}

/// Returns whether the text has only letters, digits and `marks`.
constexpr bool is_plain_name(std::string_view text, std::string_view marks) {
    return std::ranges::all_of(text, [marks](char c) { return is_letter_or_digit(c) || marks.contains(c); });
}

/// Returns whether the text can be the value of an HTTP header.
constexpr bool is_printable(std::string_view text) {
    return std::ranges::all_of(text, [](char c) { return c >= ' ' && c <= '~'; });
}

}  // namespace moldau
