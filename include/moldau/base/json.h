#pragma once
// Writes JSON on one line. Commas are its own affair; the caller keeps begin and end in pairs. Pure.

#include <concepts>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include <moldau/base/bytes.h>
#include <moldau/base/strong.h>

namespace moldau {

class Json {
 public:
    Json& begin_object() { return open('{'); }
    Json& end_object() { return close('}'); }
    Json& begin_array() { return open('['); }
    Json& end_array() { return close(']'); }

    /// Inside an object, before each value.
    Json& key(std::string_view name);

    Json& value(std::string_view text);
    Json& value(const char* text) { return value(std::string_view(text)); }
    Json& value(bool truth) { return raw(truth ? "true" : "false"); }
    template <std::integral T>
    Json& value(T number) {
        return raw(std::to_string(number));
    }
    Json& value(StrongType auto id) { return value(id.value()); }
    /// A value that is JSON already.
    Json& json(std::string_view text) { return raw(text); }
    Json& null() { return raw("null"); }
    template <class T>
    Json& value(const std::optional<T>& optional) {
        return optional ? value(*optional) : null();
    }

    template <class T>
    Json& field(std::string_view name, const T& content) {
        return key(name).value(content);
    }
    /// Writes a member that is an array of plain values.
    template <class Range>
    Json& array_field(std::string_view name, Range&& elements) {
        key(name).begin_array();
        for (const auto& element : elements) value(element);
        return end_array();
    }
    /// Bytes as text where they are UTF-8, else as base64 under the name with _base64 behind it.
    Json& bytes_field(std::string_view name, const std::optional<ByteView>& content);

    const std::string& text() const { return out_; }
    /// Returns what was written since the last call. Writing goes on behind it.
    std::string take() { return std::exchange(out_, {}); }
    /// Begins anew, keeping memory.
    void clear() { out_.clear(), first_ = true; }

 private:
    Json& open(char bracket);
    Json& close(char bracket);
    Json& raw(std::string_view text);
    void separate();

    std::string out_;
    bool first_ = true;  // of the innermost object or array: no comma before the next
};

}  // namespace moldau
