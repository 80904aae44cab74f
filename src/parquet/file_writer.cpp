#include <moldau/base/version.h>
#include <moldau/parquet/file_writer.h>

#include "column_writer.h"
#include "schema_elements.h"

namespace moldau::parquet {
namespace {

constexpr std::string_view file_magic = "PAR1";

// Two levels and a number or an index.
constexpr std::size_t entry_bytes = 16;

/// `highest`: the levels at which `field` is present.
void add_columns(std::vector<ColumnWriter>& columns, const Field& field, std::vector<std::string> path,
                 Levels highest) {
    path.push_back(field.name);
    if (const std::string_view group = repeated_group_of(field.kind); !group.empty()) {
        MOLDAU_ASSERT(field.children.size() == (field.kind == Kind::map ? 2U : 1U));
        path.emplace_back(group);
        highest = {highest.repetition + 1, highest.definition + 1};
    }
    if (field.children.empty()) columns.emplace_back(field, path, highest);
    for (std::size_t i = 0; i < field.children.size(); ++i) {
        const bool is_key = field.kind == Kind::map && i == 0;
        add_columns(columns, field.children[i], path, {highest.repetition, highest.definition + (is_key ? 0 : 1)});
    }
}

/// Spreads one row over the columns. `depth` counts the lists and maps around a field.
class RowSplitter {
 public:
    explicit RowSplitter(std::span<ColumnWriter> columns) : columns_(columns) {}

    std::size_t added_bytes() const { return added_bytes_; }

    void add_optional(std::span<const Field> fields, std::span<const Value> values, Levels levels,
                      std::uint32_t depth) {
        MOLDAU_ASSERT(values.size() <= fields.size());
        for (std::size_t i = 0; i < fields.size(); ++i) {
            if (i < values.size() && !values[i].is_null()) {
                add_present(fields[i], values[i], {levels.repetition, levels.definition + 1}, depth);
            } else {
                add_nulls(fields[i], levels);
            }
        }
    }

 private:
    void add_entry(const Value& value, Levels levels) {
        const auto* text = std::get_if<std::string>(&value.content);
        added_bytes_ += entry_bytes + (text != nullptr ? text->size() : 0);
        columns_[next_++].add(value, levels);
    }

    void add_nulls(const Field& field, Levels levels) {
        if (field.children.empty()) add_entry({}, levels);
        for (const Field& child : field.children) add_nulls(child, levels);
    }

    void add_present(const Field& field, const Value& value, Levels levels, std::uint32_t depth) {
        if (field.children.empty()) return add_entry(value, levels);
        std::span values = std::get<std::vector<Value>>(value.content);
        if (field.kind == Kind::structure) return add_optional(field.children, values, levels, depth);
        if (values.empty()) return add_nulls(field, levels);
        const std::size_t width = field.children.size();
        MOLDAU_ASSERT(values.size() % width == 0);
        ++levels.definition;
        for (const std::size_t first_column = next_; !values.empty(); values = values.subspan(width)) {
            next_ = first_column;
            if (field.kind == Kind::map) add_present(field.children.front(), values.front(), levels, depth + 1);
            add_optional(std::span(field.children).last(1), values.subspan(width - 1, 1), levels, depth + 1);
            levels.repetition = depth + 1;
        }
    }

    std::span<ColumnWriter> columns_;
    std::size_t next_ = 0;
    std::size_t added_bytes_ = 0;
};

}  // namespace

std::size_t memory_bytes(std::span<const Field> fields) {
    std::size_t size = fields.size_bytes();
    for (const Field& field : fields)
        size +=
            field.name.size() * (field.source.name ? 2 : 1) + field.source.type.size() + memory_bytes(field.children);
    return size;
}

FileWriter::FileWriter(std::vector<Field> fields)
    : fields_(std::move(fields)), schema_bytes_(parquet::memory_bytes(fields_)) {
    for (const Field& field : fields_) add_columns(columns_, field, {}, {.definition = 1});
    for (const ColumnWriter& column : columns_)
        for (const std::string& name : column.path()) schema_bytes_ += sizeof(std::string) + name.size();
}

FileWriter::~FileWriter() = default;

std::size_t FileWriter::add_row(std::span<const Value> values) {
    RowSplitter splitter(columns_);
    splitter.add_optional(fields_, values, {}, 0);
    ++rows_;
    return splitter.added_bytes();
}

std::size_t FileWriter::memory_bytes() const {
    std::size_t size = schema_bytes_ + columns_.capacity() * sizeof(ColumnWriter);
    for (const ColumnWriter& column : columns_) size += column.memory_bytes();
    return size;
}

WrittenFile FileWriter::finish() && {
    MOLDAU_ASSERT(rows_ > 0);
    WrittenFile file{Bytes(file_magic.begin(), file_magic.end()), rows_, {}};
    // Growing by steps would hold a large file three times.
    file.content.reserve(memory_bytes());
    std::vector<Thrift> chunks;
    std::size_t uncompressed_bytes = 0;
    for (ColumnWriter& column : columns_) {
        chunks.push_back(column.finish(file.content));
        uncompressed_bytes += column.uncompressed_bytes();
        file.statistics.emplace(column.id(), column.statistics());
    }
    Thrift row_group;
    row_group.list(1, chunks).i64(2, uncompressed_bytes).i64(3, rows_);
    Thrift footer;
    footer.i32(1, 1).list(2, schema_elements(fields_)).i64(3, rows_).list(4, std::vector{row_group});
    footer.text(6, "moldau version " + std::string(program_version));
    // Readers ignore the bounds of a column unless it has the order of its type.
    footer.list(7, std::vector(columns_.size(), Thrift().structure(1, {})));
    append_little_endian(file.content, footer.append_to(file.content), 4);
    file.content.insert(file.content.end(), file_magic.begin(), file_magic.end());
    return file;
}

}  // namespace moldau::parquet
