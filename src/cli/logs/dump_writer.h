#pragma once
// Prints what files hold: as lines of "name: value" like kafka-dump-log, or as one JSON document. Names are those of
// kafka-dump-log; in JSON they have underscores, like the fields of other commands. Owned by `log dump`.

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <fmt/format.h>

#include <moldau/base/json.h>
#include <moldau/base/text.h>
#include <moldau/cli/cli.h>

#include "plans.h"

namespace moldau::cli {

class DumpWriter {
 public:
    DumpWriter(Terminal& terminal, OutputFormat format) : terminal_(terminal), is_json_(format == OutputFormat::json) {
        if (is_json_) json_.begin_array();
    }

    /// A file, whose rows follow.
    void begin_file(const std::string& path);
    /// A line of the text alone.
    void line(std::string_view text) {
        if (!is_json_) text_ += fmt::format("{}\n", text);
    }
    /// A field of the file in the JSON alone.
    template <class T>
    void fact(std::string_view name, const T& value) {
        if (is_json_) json_.field(name, value);
    }
    /// The rows of a file, of a batch.
    void begin_rows(std::string_view name);
    void end_rows();
    void end_file();

    /// A row, which begins with `prefix` in the text.
    void begin_row(std::string_view prefix = {});
    void end_row();

    template <class T>
    void field(std::string_view name, const T& value, std::string_view json_name = {}) {
        if (is_json_) {
            json_.field(json_name.empty() ? snake_case(name) : std::string(json_name), value);
        } else {
            add_text(name, fmt::format("{}", value));
        }
    }
    /// As Java prints an OptionalLong.
    void optional_field(std::string_view name, const std::optional<std::int64_t>& value);
    /// "[a,b]"
    void list_field(std::string_view name, const std::vector<std::string_view>& values);
    /// `json` is a JSON text. `separator` stands behind the name in the text.
    void json_field(std::string_view name, std::string_view json, std::string_view separator = ": ");
    /// Bytes as they are, in JSON as text or base64.
    void bytes_field(std::string_view name, ByteView bytes, std::string_view json_name);

    /// What is wrong with the file: on standard error.
    void problem(const std::string& message);
    /// Something to know about the file, on standard error, too.
    void note(const std::string& message);
    bool has_problems() const { return has_problems_; }
    /// Whether somebody still reads the output.
    bool is_read() const { return is_read_; }
    bool is_json() const { return is_json_; }
    /// Ends the document.
    void finish();

 private:
    void add_text(std::string_view name, std::string_view value, std::string_view separator = ": ");
    void end_line();
    void flush();

    Terminal& terminal_;
    bool is_json_;
    Json json_;
    std::string text_;
    bool is_in_line_ = false;  // the last line of text_ has not ended
    bool has_fields_ = false;  // and has fields
    bool has_problems_ = false;
    bool is_read_ = true;
};

}  // namespace moldau::cli
