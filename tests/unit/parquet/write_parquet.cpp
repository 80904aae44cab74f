// Reads a structure's type and its rows from standard input. Prints the Parquet file.

#include <moldau/parquet/file_writer.h>

#include "support/value_words.h"

int main() {
    using namespace moldau::parquet;
    std::ios::sync_with_stdio(false);
    FileWriter writer(read_field().children);
    for (Value row = read_value(); !row.is_null(); row = read_value())
        writer.add_row(*std::get_if<std::vector<Value>>(&row.content));
    std::cout << moldau::text_of(std::move(writer).finish().content);
}
