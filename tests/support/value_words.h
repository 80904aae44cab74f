#pragma once
// Reads fields and values from standard input, as random_rows.py writes them.

#include <bit>
#include <iostream>

#include <moldau/parquet/schema.h>

namespace moldau::parquet {

template <class T>
T read_word() {
    T word{};
    std::cin >> word;
    return word;
}

inline Field read_field() {
    Field field{read_word<std::string>(), read_word<int>(), static_cast<Kind>(read_word<int>()), read_word<int>(),
                read_word<int>()};
    field.children.resize(read_word<std::size_t>());
    for (Field& child : field.children) child = read_field();
    return field;
}

inline Value read_value() {
    switch (read_word<char>()) {
        case 'i': {
            const Int128 high = read_word<std::int64_t>();
            return {high << 64 | read_word<std::uint64_t>()};
        }
        case 'f':
            return {std::bit_cast<double>(read_word<std::uint64_t>())};
        case 's': {
            std::string text(read_word<std::size_t>(), ' ');
            std::cin.ignore().read(text.data(), std::ssize(text));
            return {std::move(text)};
        }
        case 'l': {
            std::vector<Value> values(read_word<std::size_t>());
            for (Value& value : values) value = read_value();
            return {std::move(values)};
        }
        default:
            return {};
    }
}

}  // namespace moldau::parquet
