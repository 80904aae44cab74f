#pragma once
// Appends a variable-length integer to a string or a vector of bytes. Pure.

#include <array>

#include <moldau/base/varint.h>

namespace moldau {

template <class Container>
void append_varint(Container& to, std::uint64_t value) {
    std::array<typename Container::value_type, max_varlong_bytes> bytes{};
    const std::size_t size = write_uvarlong(reinterpret_cast<std::uint8_t*>(bytes.data()), value);
    to.insert(to.end(), bytes.data(), bytes.data() + size);
}

}  // namespace moldau
