#include <algorithm>

#include <moldau/base/base64.h>
#include <moldau/base/uuid.h>

namespace moldau {

std::string Uuid::to_string() const {
    return url_base64(text_of(bytes));
}

std::optional<Uuid> Uuid::parse(std::string_view text) {
    const std::optional<std::string> decoded = decode_base64(text);
    Uuid id;
    if (!decoded || decoded->size() != id.bytes.size() || text.size() == 23 ||
        text.find_first_of("+/") != std::string_view::npos)
        return std::nullopt;
    std::ranges::copy(bytes_of(*decoded), id.bytes.begin());
    return id;
}

}  // namespace moldau
