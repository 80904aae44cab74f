#include <algorithm>

#include <openssl/evp.h>

#include <moldau/base/base64.h>

namespace moldau {

std::string base64(ByteView bytes) {
    std::string text((bytes.size() + 2) / 3 * 4, '\0');
    // This also writes the string's terminator.
    EVP_EncodeBlock(reinterpret_cast<unsigned char*>(text.data()), bytes.data(), static_cast<int>(bytes.size()));
    return text;
}

std::string url_base64(std::string_view bytes) {
    std::string text = base64(bytes_of(bytes));
    std::erase(text, '=');
    std::ranges::replace(text, '+', '-');
    std::ranges::replace(text, '/', '_');
    return text;
}

std::optional<std::string> decode_base64(std::string_view text) {
    for (int padding = 0; padding < 2 && text.ends_with('='); ++padding) text.remove_suffix(1);
    if (text.size() % 4 == 1 || text.contains('=')) return std::nullopt;
    // OpenSSL needs whole groups of the standard alphabet. It skips blanks at the ends, which shortens its result.
    std::string digits((text.size() + 3) / 4 * 4, 'A');
    std::ranges::transform(text, digits.begin(), [](char c) { return c == '-' ? '+' : c == '_' ? '/' : c; });
    std::string bytes(digits.size() / 4 * 3, '\0');
    if (EVP_DecodeBlock(reinterpret_cast<unsigned char*>(bytes.data()), bytes_of(digits).data(),
                        static_cast<int>(digits.size())) != std::ssize(bytes))
        return std::nullopt;
    bytes.resize(text.size() * 3 / 4);
    return bytes;
}

}  // namespace moldau
