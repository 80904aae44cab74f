// Reads a structure's type and its rows from standard input, as parquet_checks.py writes them. Prints the
// Parquet file.

#include <bit>
#include <iostream>

#include <moldau/parquet/file_writer.h>

namespace moldau::parquet {
namespace {

template <class T>
T read_word() {
    T word{};
    std::cin >> word;
    return word;
}

Field read_field() {
    Field field{read_word<std::string>(), read_word<int>(), static_cast<Kind>(read_word<int>()), read_word<int>(),
                read_word<int>()};
    field.children.resize(read_word<std::size_t>());
    for (Field& child : field.children) child = read_field();
    return field;
}

Value read_value() {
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

}  // namespace
}  // namespace moldau::parquet

int main() {
    using namespace moldau::parquet;
    std::ios::sync_with_stdio(false);
    FileWriter writer(read_field().children);
    for (Value row = read_value(); !row.is_null(); row = read_value())
        writer.add_row(*std::get_if<std::vector<Value>>(&row.content));
    std::cout << moldau::text_of(std::move(writer).finish().content);
}
