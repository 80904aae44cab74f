#include <moldau/schema/wire.h>

namespace moldau::schema {
namespace {

/// Returns the id at the start of `bytes`, and removes it from them.
std::optional<SchemaId> take_id(ByteView& bytes) {
    if (bytes.size() >= 5 && bytes[0] == 0) {
        const auto id = load_big_endian<std::int32_t>(&bytes[1]);
        if (id < 0) return std::nullopt;
        bytes = bytes.subspan(5);
        return id;
    }
    Guid guid;
    if (bytes.size() <= guid.size() || bytes[0] != 1) return std::nullopt;
    std::ranges::copy(bytes.subspan(1, guid.size()), guid.begin());
    bytes = bytes.subspan(1 + guid.size());
    return guid;
}

}  // namespace

std::string guid_text(const Guid& guid) {
    std::string text;
    for (std::size_t i = 0; i < guid.size(); ++i) {
        if (i == 4 || i == 6 || i == 8 || i == 10) text += '-';
        text += fmt::format("{:02x}", guid[i]);
    }
    return text;
}

std::string id_text(const SchemaId& id) {
    const auto* guid = std::get_if<Guid>(&id);
    return guid != nullptr ? guid_text(*guid) : std::to_string(std::get<std::int32_t>(id));
}

std::optional<Framed> read_prefix(ByteView bytes, std::optional<ByteView> header) {
    const std::optional<SchemaId> id = take_id(header ? *header : bytes);
    if (!id) return std::nullopt;
    return Framed{*id, bytes, header};
}

std::string id_prefix(std::int32_t id) {
    std::array<std::uint8_t, 5> prefix{};
    store_big_endian(&prefix[1], id);
    return std::string(text_of(prefix));
}

}  // namespace moldau::schema
