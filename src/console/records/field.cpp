#include "records/field.h"

#include <algorithm>
#include <bit>
#include <charconv>

#include <fmt/format.h>

#include <moldau/base/text.h>
#include <moldau/base/utf8.h>

namespace moldau::console {
namespace {

bool is_printable(std::string_view text) {
    const auto is_control = [](unsigned char c) { return c < ' ' && c != '\n' && c != '\r' && c != '\t'; };
    return std::ranges::none_of(text, is_control) && is_utf8(text);
}

/// Returns an empty text for a size that no such number has.
std::string number_text(ByteView bytes, Decoder decoder) {
    const std::uint8_t* data = bytes.data();
    if (decoder == Decoder::real) {
        if (bytes.size() == 4) return fmt::to_string(std::bit_cast<float>(load_big_endian<std::uint32_t>(data)));
        return bytes.size() == 8 ? fmt::to_string(std::bit_cast<double>(load_big_endian<std::uint64_t>(data))) : "";
    }
    if (bytes.size() == 1) return std::to_string(load_big_endian<std::int8_t>(data));
    if (bytes.size() == 2) return std::to_string(load_big_endian<std::int16_t>(data));
    if (bytes.size() == 4) return std::to_string(load_big_endian<std::int32_t>(data));
    return bytes.size() == 8 ? std::to_string(load_big_endian<std::int64_t>(data)) : "";
}

}  // namespace

Field::Field(std::optional<ByteView> bytes, Decoder decoder) : bytes_(bytes), decoder_(decoder) {
    if (!bytes) return;
    if (decoder == Decoder::hex) {
        format_ = "hex";
        decoded_ = hex_text(*bytes);
    } else if (decoder == Decoder::integer || decoder == Decoder::real) {
        decoded_ = number_text(*bytes, decoder);
        if (decoded_.empty()) {
            error_ = fmt::format("no such number has {} bytes", bytes->size());
        } else {
            format_ = "number";
        }
    }
}

void Field::decode(const schema::Framed& framed, const Result<schema::SchemaPtr>& schema) {
    Result<std::string> decoded = schema ? (*schema)->decode(framed) : std::unexpected(schema.error());
    if (!decoded) {
        error_ = fmt::format("schema {}: {}", schema::id_text(framed.id), decoded.error().message);
        return;
    }
    format_ = schema::format_name((*schema)->format());
    decoded_ = std::move(*decoded);
    framed_ = framed;
    schema_ = *schema;
}

std::optional<std::string_view> Field::text() const {
    if (!bytes_) return std::nullopt;
    return format_.empty() ? text_of(*bytes_) : std::string_view(decoded_);
}

void Field::write(Json& json, std::size_t max_bytes) const {
    if (!bytes_) {
        json.null();
        return;
    }
    json.begin_object().field("bytes", bytes_->size());
    const std::string_view shown = utf8_prefix(*text(), max_bytes);
    if (!format_.empty() || (decoder_ == Decoder::text ? is_utf8(shown) : is_printable(shown))) {
        json.field("format", format_.empty() ? "text" : format_).field("text", shown);
        if (shown.size() < text()->size()) json.field("is_cut", true);
    } else {
        const ByteView first = bytes_->first(std::min(bytes_->size(), max_bytes / 3));
        json.field("format", "hex").field("text", hex_text(first));
        if (first.size() < bytes_->size()) json.field("is_cut", true);
        if (decoder_ == Decoder::text) json.field("error", "it is not UTF-8");
    }
    if (framed_) {
        json.field("schema", schema::id_text(framed_->id));
        if (const auto message = schema_->message_of(*framed_); !message.empty()) json.field("message", message);
    }
    if (!error_.empty()) json.field("error", error_);
    if (error_.empty() && decoder_ == Decoder::schema && !framed_) json.field("error", "it names no schema");
    json.end_object();
}

std::string hex_text(ByteView bytes) {
    constexpr std::string_view digits = "0123456789abcdef";
    std::string text(bytes.empty() ? 0 : 3 * bytes.size() - 1, ' ');
    for (std::size_t i = 0; i < bytes.size(); ++i) {
        text[3 * i] = digits[bytes[i] >> 4];
        text[3 * i + 1] = digits[bytes[i] & 15];
    }
    return text;
}

std::optional<std::string> parse_hex(std::string_view text) {
    std::string digits(text);
    std::erase_if(digits, [](char c) { return c == ' ' || c == '\n' || c == '\r' || c == '\t'; });
    if (digits.size() % 2 != 0) return std::nullopt;
    std::string bytes;
    for (const char* pair = digits.data(); pair != digits.data() + digits.size(); pair += 2) {
        std::uint8_t byte = 0;
        if (std::from_chars(pair, pair + 2, byte, 16).ptr != pair + 2) return std::nullopt;
        bytes += static_cast<char>(byte);
    }
    return bytes;
}

}  // namespace moldau::console
