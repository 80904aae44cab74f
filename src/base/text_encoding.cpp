#include <bit>
#include <cstring>
#include <ranges>

#include <fmt/format.h>

#include <moldau/base/text_encoding.h>
#include <moldau/base/utf8.h>

namespace moldau {

Result<std::string> decode_text(std::string_view bytes, Charset charset) {
    std::string text;
    if (has_utf16_mark(bytes)) {
        if (bytes.size() % 2 != 0)
            return fail(Errc::invalid, "the file is UTF-16 that ends inside a character; save it again as UTF-8");
        std::u16string units(bytes.size() / 2, u'\0');
        std::memcpy(units.data(), bytes.data(), bytes.size());
        if (units.front() != u'\uFEFF')
            for (char16_t& unit : units) unit = std::byteswap(unit);
        text = to_utf8(std::u16string_view(units).substr(1));
    } else {
        text = without_utf8_mark(bytes);
        if (charset == Charset::latin_1) text = from_latin_1(text);
    }
    std::size_t number = 0;
    for (const auto each : std::views::split(text, '\n')) {
        const std::string_view line(each);
        ++number;
        if (line.contains('\0'))
            return fail(Errc::invalid, fmt::format("line {} has a zero byte: the file is damaged, or is UTF-32, or "
                                                   "UTF-16 without a byte order mark; save it as UTF-8",
                                                   number));
        if (charset == Charset::utf_8 && !is_utf8(line))
            return fail(Errc::invalid, fmt::format("line {}: the text is not UTF-8; save the file as UTF-8, or convert "
                                                   "it, such as with iconv -f WINDOWS-1252 -t UTF-8",
                                                   number));
    }
    return text;
}

}  // namespace moldau
