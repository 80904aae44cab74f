#include "logs/dump_writer.h"

#include <fmt/ranges.h>

namespace moldau::cli {

namespace {
constexpr std::size_t flushed_bytes = std::size_t{64} << 10;
}  // namespace

void DumpWriter::begin_file(const std::string& path) {
    if (is_json_) {
        json_.begin_object().field("file", path);
    } else {
        text_ += fmt::format("Dumping {}\n", path);
    }
}

void DumpWriter::begin_rows(std::string_view name) {
    if (is_json_) json_.key(name).begin_array();
}

void DumpWriter::end_rows() {
    if (is_json_) json_.end_array();
}

void DumpWriter::end_file() {
    if (is_json_) json_.end_object();
    flush();
}

void DumpWriter::begin_row(std::string_view prefix) {
    if (is_json_) {
        json_.begin_object();
        return;
    }
    end_line();
    text_ += prefix;
    is_in_line_ = true;
    has_fields_ = !prefix.empty();
}

void DumpWriter::end_row() {
    if (is_json_) {
        json_.end_object();
    } else {
        end_line();
    }
    if (text_.size() + json_.text().size() >= flushed_bytes) flush();
}

void DumpWriter::end_line() {
    if (std::exchange(is_in_line_, false)) text_ += '\n';
}

void DumpWriter::add_text(std::string_view name, std::string_view value, std::string_view separator) {
    if (std::exchange(has_fields_, true)) text_ += ' ';
    text_.append(name).append(separator).append(value);
}

void DumpWriter::optional_field(std::string_view name, const std::optional<std::int64_t>& value) {
    if (is_json_) {
        json_.field(snake_case(name), value);
    } else {
        add_text(name, value ? fmt::format("OptionalLong[{}]", *value) : "OptionalLong.empty");
    }
}

void DumpWriter::list_field(std::string_view name, const std::vector<std::string_view>& values) {
    if (!is_json_) {
        add_text(name, fmt::format("[{}]", fmt::join(values, ",")));
        return;
    }
    json_.array_field(snake_case(name), values);
}

void DumpWriter::json_field(std::string_view name, std::string_view json, std::string_view separator) {
    if (is_json_) {
        json_.key(snake_case(name)).json(json);
    } else {
        add_text(name, json, separator);
    }
}

void DumpWriter::bytes_field(std::string_view name, ByteView bytes, std::string_view json_name) {
    if (is_json_) {
        json_.bytes_field(json_name, bytes);
    } else {
        add_text(name, text_of(bytes));
    }
}

void DumpWriter::problem(const std::string& message) {
    has_problems_ = true;
    note(message);
}

void DumpWriter::note(const std::string& message) {
    end_line();
    flush();  // so that it stands behind what it is about
    terminal_.write_error(fmt::format("moldau: {}\n", message));
}

void DumpWriter::finish() {
    if (is_json_) json_.end_array();
    flush();
    if (is_json_) (void)terminal_.write_output(bytes_of("\n"));
}

void DumpWriter::flush() {
    const std::string out = is_json_ ? json_.take() : std::exchange(text_, {});
    // run() tells of a failure of the device.
    if (!out.empty() && is_read_) is_read_ = terminal_.write_data(bytes_of(out)).has_value();
}

}  // namespace moldau::cli
