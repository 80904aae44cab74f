#include <fmt/format.h>

#include <moldau/base/base64.h>
#include <moldau/base/json.h>
#include <moldau/base/utf8.h>

namespace moldau {

namespace {

void append_quoted(std::string& out, std::string_view text) {
    constexpr std::string_view escaped = "\"\\\n\r\t";
    constexpr std::string_view escapes = "\"\\nrt";
    out += '"';
    for (const char c : text) {
        if (static_cast<unsigned char>(c) >= 0x20 && c != '"' && c != '\\') {
            out += c;
        } else if (const std::size_t at = escaped.find(c); at != std::string_view::npos) {
            out += {'\\', escapes[at]};
        } else {
            fmt::format_to(std::back_inserter(out), "\\u{:04x}", static_cast<unsigned>(c));
        }
    }
    out += '"';
}

}  // namespace

Json& Json::open(char bracket) {
    separate();
    out_ += bracket;
    first_ = true;
    return *this;
}

Json& Json::close(char bracket) {
    out_ += bracket;
    first_ = false;
    return *this;
}

void Json::separate() {
    if (!first_) out_ += ',';
    first_ = false;
}

Json& Json::key(std::string_view name) {
    separate();
    append_quoted(out_, name);
    out_ += ':';
    first_ = true;
    return *this;
}

Json& Json::value(std::string_view text) {
    separate();
    append_quoted(out_, text);
    return *this;
}

Json& Json::raw(std::string_view text) {
    separate();
    out_ += text;
    return *this;
}

Json& Json::bytes_field(std::string_view name, const std::optional<ByteView>& content) {
    if (!content) return key(name).null();
    if (is_utf8(text_of(*content))) return key(name).value(text_of(*content));
    key(std::string(name) + "_base64").raw("\"");
    out_.append(base64(*content)).push_back('"');
    return *this;
}

}  // namespace moldau
