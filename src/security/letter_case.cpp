#include "letter_case.h"

#include <algorithm>
#include <clocale>
#include <cwctype>

#include <moldau/base/utf8.h>

namespace moldau::security {
namespace {

bool ends_a_word(std::u16string_view text, std::size_t at, locale_t locale) {
    const auto is_letter = [&](std::size_t index) {
        return index < text.size() && ::iswalpha_l(text[index], locale) != 0;
    };
    return at > 0 && is_letter(at - 1) && !is_letter(at + 1);
}

}  // namespace

std::optional<std::string> with_letter_case(std::string_view name, LetterCase wanted) {
    static auto* const unicode = ::newlocale(LC_CTYPE_MASK, "C.UTF-8", nullptr);
    static auto* const ascii = ::newlocale(LC_CTYPE_MASK, "C", nullptr);
    auto* const locale = std::ranges::all_of(name, [](unsigned char c) { return c < 0x80; }) ? ascii : unicode;
    if (!is_utf8(name) || locale == nullptr) return std::nullopt;

    const std::u16string text = to_utf16(name);
    std::u16string changed;
    for (std::size_t at = 0; at < text.size(); ++at) {
        const char16_t letter = text[at];
        if (wanted == LetterCase::upper) {
            changed += letter == u'ß' ? u"SS" : std::u16string(1, static_cast<char16_t>(::towupper_l(letter, locale)));
        } else if (letter == u'İ') {
            changed += u"i\u0307";
        } else if (letter == u'Σ' && ends_a_word(text, at, locale)) {
            changed += u'ς';
        } else {
            changed += static_cast<char16_t>(::towlower_l(letter, locale));
        }
    }
    return to_utf8(changed);
}

}  // namespace moldau::security
