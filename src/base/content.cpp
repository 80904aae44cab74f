#include <algorithm>

#include <moldau/base/content.h>

namespace moldau {

Content Content::of(ByteView bytes) {
    return {bytes.size(), [bytes](MutableBytes into, std::uint64_t position) -> Result<> {
                std::ranges::copy(bytes.subspan(position, into.size()), into.begin());
                return {};
            }};
}

Result<> Content::for_each_piece(const std::function<Result<>(ByteView, std::uint64_t)>& take) const {
    constexpr std::uint64_t piece_bytes = 1 << 20;
    Bytes piece;
    for (std::uint64_t position = 0; position < size_bytes; position += piece.size()) {
        piece.resize(std::min(piece_bytes, size_bytes - position));
        MOLDAU_CHECK(read(piece, position));
        MOLDAU_CHECK(take(piece, position));
    }
    return {};
}

}  // namespace moldau
